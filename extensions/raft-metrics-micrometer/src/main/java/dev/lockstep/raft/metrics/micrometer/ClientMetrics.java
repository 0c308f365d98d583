package dev.lockstep.raft.metrics.micrometer;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The metrics of a process that uses locks and has no host. */
final class ClientMetrics implements RaftMetrics {
    private final Function<GroupId, Registered> registration;
    private final Map<GroupId, LockMeters> groups = new ConcurrentHashMap<>();

    ClientMetrics(Function<GroupId, Registered> registration) {
        this.registration = registration;
    }

    private LockMeters of(GroupId group) {
        return groups.computeIfAbsent(group, key -> new LockMeters(registration.apply(key)));
    }

    @Override
    public void lockWaited(GroupId group, String kind, boolean acquired, long nanos) {
        of(group).waited(kind, acquired, nanos);
    }

    @Override
    public void coordinationStarted(GroupId group) {
        of(group).registerLeaseCounters();
    }

    @Override
    public void leaseLost(GroupId group) {
        of(group).leaseLost();
    }
}
