package dev.lockstep.raft.admin.local;

import dev.lockstep.raft.admin.api.Activity;
import dev.lockstep.raft.admin.api.Election;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Records a host's recent load and elections. Thread-safe; measurements of groups take a lock once
 * a second.
 */
public final class ActivityRecorder implements RaftListener, RaftMetrics {
    private static final int MAX_ELECTIONS = 50;
    private static final int LATENCY_SAMPLES = 1024;
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final double NANOS_PER_MILLI = 1e6;

    private final Clock clock;
    private final Set<GroupId> led = ConcurrentHashMap.newKeySet();
    private final Map<GroupId, Election> leaders = new HashMap<>();
    private final Deque<Election> elections = new ArrayDeque<>();
    private volatile Second current = new Second(Long.MIN_VALUE);
    private Second previous = current;

    private static final class Second {
        final long number;
        final LongAdder applied = new LongAdder();
        final LongAdder committed = new LongAdder();
        final AtomicInteger commits = new AtomicInteger();
        final AtomicLongArray latencyNanos = new AtomicLongArray(LATENCY_SAMPLES);

        Second(long number) {
            this.number = number;
        }
    }

    public ActivityRecorder(Clock clock) {
        this.clock = clock;
    }

    /** Notes the leader of a group that was open before this recorder was attached. */
    public synchronized void adopt(RaftGroup group) {
        GroupStatus status = group.status();
        String leader = Descriptions.leader(status);
        if (leader != null) {
            leaders.putIfAbsent(
                    group.id(), new Election(0, group.id().name(), status.term(), leader, null));
        }
        if (status.role() == Role.LEADER) {
            led.add(group.id());
        }
    }

    @Override
    public synchronized void roleChanged(
            GroupId group, Role role, long term, @Nullable NodeId leader) {
        if (role == Role.LEADER) {
            led.add(group);
        } else {
            led.remove(group);
        }
        Election before = leaders.get(group);
        if (leader != null && (before == null || before.term() < term)) {
            Election election =
                    new Election(
                            clock.wallMillis(),
                            group.name(),
                            term,
                            leader.toString(),
                            before == null ? null : before.leader());
            leaders.put(group, election);
            elections.addFirst(election);
            if (elections.size() > MAX_ELECTIONS) {
                elections.removeLast();
            }
        }
    }

    @Override
    public synchronized void groupClosed(GroupId group) {
        led.remove(group);
        leaders.remove(group);
    }

    @Override
    public void applied(GroupId group, long waitNanos, long nanos, int entries) {
        Second second = second();
        second.applied.add(entries);
        if (led.contains(group)) {
            second.committed.add(entries);
        }
    }

    @Override
    public void committed(GroupId group, long nanos) {
        Second second = second();
        int seen = second.commits.getAndIncrement();
        // Reservoir sampling gives every commit of the second the same chance.
        int slot = seen < LATENCY_SAMPLES ? seen : ThreadLocalRandom.current().nextInt(seen + 1);
        if (slot < LATENCY_SAMPLES) {
            second.latencyNanos.set(slot, nanos);
        }
    }

    synchronized List<Election> elections() {
        return List.copyOf(elections);
    }

    /** Returns the load in the last complete second. */
    synchronized Activity activity() {
        long last = second().number - 1;
        if (previous.number != last) {
            return new Activity(clock.wallMillis(), 0, 0, null, null);
        }
        long[] sorted = new long[Math.min(previous.commits.get(), LATENCY_SAMPLES)];
        Arrays.setAll(sorted, previous.latencyNanos::get);
        Arrays.sort(sorted);
        return new Activity(
                clock.wallMillis(),
                previous.applied.doubleValue(),
                previous.committed.doubleValue(),
                percentileMillis(sorted, 50),
                percentileMillis(sorted, 99));
    }

    private static @Nullable Double percentileMillis(long[] sorted, int percent) {
        return sorted.length == 0
                ? null
                : sorted[(sorted.length * percent - 1) / 100] / NANOS_PER_MILLI;
    }

    private Second second() {
        long now = Math.floorDiv(clock.nanoTime(), NANOS_PER_SECOND);
        Second second = current;
        return second.number >= now ? second : advance(now);
    }

    private synchronized Second advance(long now) {
        if (current.number < now) {
            previous = current;
            current = new Second(now);
        }
        return current;
    }
}
