package dev.lockstep.raft.core.role;

import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;

/**
 * Tells a new group, which some hosts have yet to open, from an existing one that is unavailable.
 * Only a response counts: a silent host may be down, or may store the group without having opened
 * it. The verdict affects health reports, never whether the group is bootstrapped.
 *
 * <p>A group is pending once all other initial voters and all connected hosts have responded that
 * they have no record, and at least one of them has not opened the group. Without {@code
 * sharedMembership}, every listed peer must respond too.
 */
final class NewGroupEvidence {
    /** The hosts that must respond; empty until this host serves another group. */
    private List<NodeId> required = List.of();

    private final TreeSet<NodeId> withoutGroup = new TreeSet<>();
    private final TreeSet<NodeId> unopened = new TreeSet<>();
    private List<NodeId> missingBefore = List.of();
    private boolean isPending;

    void require(Collection<NodeId> hosts) {
        required = List.copyOf(hosts);
        decide();
    }

    void heard(NodeId from, FoundingState theirs) {
        if (theirs.founding() != null) {
            withoutGroup.remove(from);
            unopened.remove(from);
            return;
        }
        withoutGroup.add(from);
        if (!theirs.initialNodes().isEmpty()) {
            unopened.remove(from);
        } else if (theirs.answer()) {
            unopened.add(from);
        }
        decide();
    }

    /** Returns the hosts whose response is still needed. */
    List<NodeId> missing() {
        return required.stream().filter(node -> !withoutGroup.contains(node)).toList();
    }

    /**
     * Withdraws the verdict if a host that connected after it has been silent since the previous
     * call. Called once per election timeout, so that a response in flight withdraws nothing.
     */
    void checkSilence() {
        List<NodeId> missing = missing();
        isPending &= Collections.disjoint(missing, missingBefore);
        missingBefore = missing;
    }

    /** Stays true while hosts restart: this replica takes part in the bootstrap or hears of it. */
    boolean isPending() {
        return isPending;
    }

    private void decide() {
        isPending |=
                withoutGroup.containsAll(required)
                        && required.stream().anyMatch(unopened::contains);
    }
}
