package dev.lockstep.raft.testkit.check;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Memoizes the configurations that a linearizability search has visited. Operations with an unknown
 * outcome are optional. So if one configuration is a dead end, so is any with the same completed
 * operations and state that has used a superset of its unknown operations.
 */
final class VisitedStates {
    private final Map<Place, List<OperationSet.Frozen>> usedAt = new HashMap<>();

    /** Records a configuration and returns true, unless a known one subsumes it. */
    boolean isNew(OperationSet completed, Object state, int unknownsInARow, OperationSet unknowns) {
        List<OperationSet.Frozen> known =
                usedAt.computeIfAbsent(
                        new Place(completed.frozen(), state, unknownsInARow),
                        p -> new ArrayList<>(1));
        OperationSet.Frozen used = unknowns.frozen();
        for (OperationSet.Frozen one : known) {
            if (one.isSubsetOf(used)) {
                return false;
            }
        }
        known.removeIf(used::isSubsetOf);
        known.add(used);
        return true;
    }

    private record Place(OperationSet.Frozen completed, Object state, int unknownsInARow) {}
}
