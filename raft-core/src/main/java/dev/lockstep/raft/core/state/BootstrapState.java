package dev.lockstep.raft.core.state;

import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.InitialStore;
import dev.lockstep.raft.model.NodeId;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** This replica's bootstrap settings and the bootstrap record that it holds. */
public final class BootstrapState {
    private final FounderSource source;
    private List<NodeId> initialNodes;

    /** Whether the initial voters are still unknown, so that the list must not be used. */
    private boolean awaitsVoters;

    /** False if this node lost its state and may already have bootstrapped the group. */
    private final boolean mayBootstrap;

    private List<NodeId> others;

    private @Nullable Founding held;
    private boolean dirty;
    private boolean requiresSnapshot;
    private InitialStore store = InitialStore.UNKNOWN;

    public BootstrapState(
            List<NodeId> initialNodes,
            List<NodeId> others,
            @Nullable Founding held,
            boolean mayFound,
            FounderSource source) {
        this.source = source;
        this.awaitsVoters =
                (source == FounderSource.CLUSTER || source == FounderSource.ANNOUNCED)
                        && held == null;
        this.mayBootstrap = mayFound;
        this.others = others;
        List<NodeId> sorted = initialNodes.stream().sorted().toList();
        // The groups of a host can share an immutable list that is sorted already.
        this.initialNodes = List.copyOf(sorted.equals(initialNodes) ? initialNodes : sorted);
        this.held = held;
    }

    public List<NodeId> initialNodes() {
        return initialNodes;
    }

    public InitialStore store() {
        return store;
    }

    public void setStore(InitialStore store) {
        this.store = store;
    }

    /** Makes this empty replica start from a peer's snapshot, instead of the first entry. */
    public void requireSnapshot() {
        requiresSnapshot = true;
    }

    public boolean requiresSnapshot() {
        return requiresSnapshot;
    }

    public boolean mayBootstrap() {
        return mayBootstrap && !awaitsVoters;
    }

    /** Returns whether the initial voters can change, so that hosts may briefly disagree. */
    public boolean followsCluster() {
        return source != FounderSource.CONFIGURED && source != FounderSource.MANAGED;
    }

    /**
     * Returns whether another list of initial voters may just mean that one of the two hosts is
     * joining early. The lists share a node, which holds one record, so at most one bootstraps.
     */
    public boolean toleratesList(NodeId self, NodeId sender, List<NodeId> theirs) {
        return source == FounderSource.MANAGED
                && !(initialNodes.contains(sender) && theirs.contains(self))
                && theirs.stream().anyMatch(initialNodes::contains);
    }

    /**
     * Takes the cluster's voters as the initial voters, unless those are fixed.
     *
     * @param voters sorted, or empty to use the current list
     * @return whether anything changed
     */
    public boolean follow(List<NodeId> voters, NodeId self) {
        List<NodeId> next = voters.isEmpty() ? initialNodes : voters;
        if (!followsCluster() || held != null || (!awaitsVoters && next.equals(initialNodes))) {
            return false;
        }
        TreeSet<NodeId> rest = new TreeSet<>(others);
        rest.addAll(initialNodes);
        rest.removeAll(next);
        rest.remove(self);
        others = List.copyOf(rest);
        initialNodes = next;
        awaitsVoters = false;
        return true;
    }

    /**
     * Returns the hosts known at startup that are not initial voters but may already have the
     * group.
     */
    public List<NodeId> others() {
        return others;
    }

    public @Nullable Founding held() {
        return held;
    }

    public void hold(Founding founding) {
        held = founding;
        awaitsVoters = false;
        dirty = true;
    }

    public void complete() {
        if (held != null) {
            held = held.completed();
            dirty = true;
        }
    }

    public boolean isComplete() {
        return held != null && held.complete();
    }

    /** Returns whether this replica holds the same bootstrap record. */
    public boolean agreesWith(@Nullable Founding theirs) {
        return held != null && theirs != null && held.sameAs(theirs);
    }

    /** Returns whether the records name different histories, or different restores. */
    public boolean conflictsWith(@Nullable Founding theirs) {
        return held != null
                && theirs != null
                && (held.complete()
                        ? theirs.complete()
                        : held.isProvisional() && theirs.isProvisional())
                && !held.sameAs(theirs);
    }

    public FoundingState state(boolean isResponse) {
        return state(isResponse, List.of(), FoundingState.Commands.POSSIBLE);
    }

    /** Returns the state to send, with the members of a group that has a leader. */
    public FoundingState state(
            boolean isResponse, List<NodeId> serving, FoundingState.Commands commands) {
        // An empty list makes this a plain query: the sender is not taken for an initial voter.
        return new FoundingState(
                mayBootstrap() ? initialNodes : List.of(),
                held,
                isResponse,
                isComplete() ? serving : null,
                isComplete() ? commands : FoundingState.Commands.UNREPORTED,
                FoundingState.Topic.RECORD,
                held == null ? store : InitialStore.UNKNOWN);
    }

    /** Makes the next drain persist the record again, if there is one. */
    public void markDirty() {
        dirty |= held != null;
    }

    public boolean isDirty() {
        return dirty;
    }

    public void markSubmitted() {
        dirty = false;
    }
}
