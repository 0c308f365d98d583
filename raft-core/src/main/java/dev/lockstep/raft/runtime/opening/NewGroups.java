package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.state.FounderSource;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tells the replicas that await bootstrap who votes in the host's established groups, and ends
 * their pending state. Replicas that find no leader after opening are told to look for voters that
 * have not opened the group. It polls only while there is a replica of either kind.
 *
 * <p>{@link #opened} and {@link #closed} are thread-safe. The rest runs on the first core loop.
 */
public final class NewGroups {
    private static final long POLL_NANOS = Duration.ofMillis(50).toNanos();

    /** Covers the first election, which would otherwise make all hosts unready at once. */
    private static final int GRACE_ELECTION_TIMEOUTS = 4;

    /**
     * How long a new group waits for the application to open a stored one, which may be retired.
     */
    private static final int UNOPENED_ELECTION_TIMEOUTS = 30;

    private final CoreLoop loop;
    private final NodeId self;

    /** The open groups whose voters count as the cluster's. */
    private final Set<GroupHandle> references = new LinkedHashSet<>();

    /** The groups that the host stored when it started. */
    private final Set<GroupId> stored;

    /** The stored groups that the application has yet to open. */
    private final Set<GroupId> unopened;

    private final Map<GroupHandle, Waiting> waiting = new LinkedHashMap<>();
    private boolean polling;

    /** Whether this host stores a group, open or not, so that it has not lost its directory. */
    private boolean hasData;

    private static final class Waiting {
        final long openedNanos;

        /** False if the group takes its initial voters from other hosts. */
        final boolean needsVoters;

        /** When the group was last seen to await bootstrap. */
        long bootstrapNanos;

        /** When the replica last looked for voters that have not opened the group. */
        long queriedNanos;

        volatile @Nullable List<NodeId> told;
        volatile boolean knowsOfData;

        Waiting(long nowNanos, boolean needsVoters) {
            this.needsVoters = needsVoters;
            openedNanos = nowNanos;
            bootstrapNanos = nowNanos;
            queriedNanos = nowNanos;
        }
    }

    NewGroups(CoreLoop loop, NodeId self, List<GroupId> stored) {
        this.loop = loop;
        this.self = self;
        this.stored = new HashSet<>(stored);
        this.unopened = new HashSet<>(stored);
        this.hasData = !stored.isEmpty();
    }

    /**
     * Watches a group until it has been bootstrapped and has had a leader.
     *
     * @param isReference whether its voters count as the cluster's
     * @param source where it gets its initial voters
     */
    synchronized void opened(GroupHandle group, boolean isReference, FounderSource source) {
        boolean awaitsVoters = source == FounderSource.CLUSTER;
        unopened.remove(group.group());
        if (isReference) {
            references.add(group);
        }
        waiting.put(group, new Waiting(loop.clock().nanoTime(), source != FounderSource.ANNOUNCED));
        if (!polling
                && (awaitsVoters
                        || group.view().isBeingCreated()
                        || references.size() > (isReference ? 1 : 0)
                        || waiting.size() > 1
                        || hasData)) {
            polling = true;
            loop.post(this::poll);
        }
    }

    /** Makes the voters of an opened group count as the cluster's. */
    synchronized void countAsReference(GroupHandle group) {
        if (!group.context().isClosing()) {
            references.add(group);
        }
    }

    synchronized void closed(GroupHandle group) {
        hasData |= group.view().history() != null;
        references.remove(group);
        waiting.remove(group);
        stored.remove(group.group()); // it may be removed, and opened again without its data
    }

    /** Returns whether a group that counts for the cluster's voters has been bootstrapped. */
    synchronized boolean hasEstablishedGroup() {
        return references.stream().anyMatch(group -> group.view().history() != null);
    }

    private synchronized void poll() {
        long now = loop.clock().nanoTime();
        List<NodeId> voters = clusterVoters();
        waiting.entrySet().removeIf(each -> advance(each.getKey(), each.getValue(), voters, now));
        polling = !waiting.isEmpty();
        if (polling) {
            loop.after(POLL_NANOS, this::poll);
        }
    }

    /** Returns whether the group needs no more watching. */
    private boolean advance(
            GroupHandle group, Waiting state, @Nullable List<NodeId> voters, long now) {
        long timeoutNanos = group.options().electionTimeout().toNanos();
        if (group.context().refusal() != null) {
            group.view().endPending();
            return true;
        }
        GroupView view = group.view();
        boolean hasLeader = view.roleView().leader() != null;
        if (voters != null
                && !voters.isEmpty()
                && !hasLeader
                && !view.isPending()
                && now - state.queriedNanos >= timeoutNanos) {
            state.queriedNanos = now;
            List<NodeId> connected = loop.peers().connected();
            group.context()
                    .turn()
                    .post(() -> step(group, new Event.FindUnopened(voters, connected)));
        }
        if (view.history() != null) {
            hasData = true;
            long graceNanos = GRACE_ELECTION_TIMEOUTS * timeoutNanos;
            if (now - state.bootstrapNanos > graceNanos) {
                view.endNew();
            }
            boolean done =
                    serves(group)
                            || view.roleView().role() == Role.HALTED
                            || (hasLeader
                                    && !view.isPending()
                                    && now - state.queriedNanos > graceNanos);
            if (done) {
                view.endPending();
            }
            return done;
        }
        state.bootstrapNanos = now;
        if (hasData && !state.knowsOfData) {
            group.context()
                    .turn()
                    .post(() -> state.knowsOfData = step(group, new Event.HostHasData()));
        }
        // The application may be about to open the groups that this host stores.
        int timeouts = unopened.isEmpty() ? 1 : UNOPENED_ELECTION_TIMEOUTS;
        boolean isEarly = now - state.openedNanos < timeouts * timeoutNanos;
        if (state.needsVoters
                && voters != null
                && !voters.equals(state.told)
                && !(voters.isEmpty() && isEarly)) {
            group.context().turn().post(() -> tell(group, state, voters));
        }
        return false;
    }

    /** A replica that is still opening is told after a later poll. */
    private static void tell(GroupHandle group, Waiting state, List<NodeId> voters) {
        if (step(group, new Event.ClusterVoters(voters))) {
            state.told = voters;
        }
    }

    /** Runs on the group's loop, and returns whether the replica was open to take the event. */
    public static boolean step(GroupHandle group, Event event) {
        Replica replica = group.lifecycle().openReplica();
        if (replica == null || group.context().refusal() != null) {
            return false;
        }
        replica.step(event);
        return true;
    }

    /**
     * Returns the voters of the groups that this host serves, an empty list if it has no
     * established group, or null if it serves none of them at the moment.
     */
    private @Nullable List<NodeId> clusterVoters() {
        TreeSet<NodeId> voters = new TreeSet<>();
        boolean isEstablished = false;
        for (GroupHandle group : references) {
            Configuration known = group.view().configuration();
            isEstablished |= known != null && group.view().history() != null;
            isEstablished |= stored.contains(group.group()); // even while it is still loading
            if (known != null && serves(group) && known.membership().on(self) != null) {
                if (!known.committed() || known.membership().isJoint()) {
                    return null;
                }
                known.membership().voters().forEach(voter -> voters.add(voter.node()));
            }
        }
        return voters.isEmpty() && isEstablished ? null : List.copyOf(voters);
    }

    private static boolean serves(GroupHandle group) {
        GroupView.RoleView role = group.view().roleView();
        return role.leader() != null && role.fault() == null && group.catchUp().hasCaughtUp();
    }
}
