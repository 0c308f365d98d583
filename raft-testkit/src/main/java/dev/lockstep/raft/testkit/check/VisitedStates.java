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
    /** The map entry, its key, the list and the headers of the completed set and the state. */
    private static final int ENTRY_BYTES = 192;

    private static final int SET_BYTES = 56;

    private static final int SAMPLE_INTERVAL = 64;

    private final Map<Place, List<OperationSet.Frozen>> usedAt = new HashMap<>();
    private long stateBytes;
    private long bytes;

    /** Records a configuration and returns true, unless a known one subsumes it. */
    boolean isNew(OperationSet completed, Object state, int unknownsInARow, OperationSet unknowns) {
        OperationSet.Frozen done = completed.frozen();
        List<OperationSet.Frozen> known =
                usedAt.computeIfAbsent(
                        new Place(done, state, unknownsInARow), p -> new ArrayList<>(1));
        OperationSet.Frozen used = unknowns.frozen();
        for (OperationSet.Frozen one : known) {
            if (one.isSubsetOf(used)) {
                return false;
            }
        }
        if (known.isEmpty()) {
            if (usedAt.size() % SAMPLE_INTERVAL == 1) {
                // A model's state is opaque, so the length of its text stands in for its size.
                stateBytes = state.toString().length();
            }
            bytes += ENTRY_BYTES + done.windowBytes() + stateBytes;
        }
        int before = known.size();
        known.removeIf(used::isSubsetOf);
        known.add(used);
        bytes += (long) (known.size() - before) * SET_BYTES;
        return true;
    }

    /** Estimates the heap that the configurations occupy. */
    long bytes() {
        return bytes;
    }

    private record Place(OperationSet.Frozen completed, Object state, int unknownsInARow) {}
}
