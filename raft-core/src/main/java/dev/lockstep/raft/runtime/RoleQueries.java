package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.monitor.Participation;
import dev.lockstep.raft.runtime.monitor.Participation.OriginState;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.witness.GroupNames;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.RaftListener;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Asks the leaders of the groups that a replica has found, but is no member of, whether they count
 * this node as a voter. The replies go to the replica's {@link Participation}. Thread-safe.
 */
final class RoleQueries implements RaftListener {
    /** In election timeouts. */
    private static final int LONGEST_WAIT = 8;

    private final HostIdentity self;
    private final Map<Long, GroupHandle> open;
    private final Supplier<CoreLoop> firstLoop;
    private final boolean startedWithGroups;

    /** Confined to the first core loop. */
    private final Set<GroupHandle> asking = new HashSet<>();

    /**
     * Creates the queries of one host.
     *
     * @param startedWithGroups false for a new host, which waits for all of its first replicas
     */
    RoleQueries(
            HostIdentity self,
            Map<Long, GroupHandle> open,
            Supplier<CoreLoop> firstLoop,
            boolean startedWithGroups) {
        this.self = self;
        this.open = open;
        this.firstLoop = firstLoop;
        this.startedWithGroups = startedWithGroups;
    }

    @Override
    public void configurationChanged(GroupId id, Configuration configuration) {
        GroupHandle group = open.get(id.key());
        if (group != null && needsReply(group)) {
            CoreLoop loop = firstLoop.get();
            loop.post(
                    () -> {
                        if (asking.add(group)) {
                            ask(loop, group, 1);
                        }
                    });
        }
    }

    private void ask(CoreLoop loop, GroupHandle group, int timeouts) {
        if (!needsReply(group)) {
            asking.remove(group);
            return;
        }
        GroupNames names = new GroupNames(loop, self, open);
        loop.peers().connected().forEach(peer -> names.ask(peer, group.group().key()));
        loop.after(
                timeouts * group.options().electionTimeout().toNanos(),
                () -> ask(loop, group, Math.min(2 * timeouts, LONGEST_WAIT)));
    }

    private boolean needsReply(GroupHandle group) {
        Participation part = group.view().participation();
        return (startedWithGroups
                        || part.wasAddedToServingHost()
                        || ReadinessScope.isWitnessReplica(group))
                && (part.origin() == OriginState.UNKNOWN || part.origin() == OriginState.LOST)
                && !part.isMember()
                && !ReadinessScope.hasServed(group)
                && group.context().refusal() == null;
    }
}
