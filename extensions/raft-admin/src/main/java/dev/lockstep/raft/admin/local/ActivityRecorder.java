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
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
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

    /** Covers the longest pause between two polls of the dashboard that it draws as a line. */
    private static final int RECENT_SECONDS = 8;

    /** A follower that had no leader for longer may have been cut off during the election. */
    private static final long MAX_LEADERLESS_NANOS = 5 * NANOS_PER_SECOND;

    private final Clock clock;
    private final Map<GroupId, Election> leaders = new HashMap<>();
    private final Map<GroupId, Long> leaderlessSinceNanos = new HashMap<>();
    private final Deque<Election> elections = new ArrayDeque<>();
    private volatile Second current = new Second(Long.MIN_VALUE);
    private final Deque<Second> complete = new ArrayDeque<>();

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
    }

    /** Lists an election only if this host knows its time: it won, or saw the leader change. */
    @Override
    public synchronized void roleChanged(
            GroupId group, Role role, long term, @Nullable NodeId leader) {
        long now = clock.nanoTime();
        if (leader == null) {
            leaderlessSinceNanos.putIfAbsent(group, now);
            return;
        }
        Long since = leaderlessSinceNanos.remove(group);
        Election before = leaders.get(group);
        if (before != null && before.term() >= term) {
            return;
        }
        Election election =
                new Election(
                        clock.wallMillis(),
                        group.name(),
                        term,
                        leader.toString(),
                        before == null ? null : before.leader());
        leaders.put(group, election);
        boolean sawChange =
                before != null && (since == null || now - since <= MAX_LEADERLESS_NANOS);
        if (role == Role.LEADER || sawChange) {
            elections.addFirst(election);
            if (elections.size() > MAX_ELECTIONS) {
                elections.removeLast();
            }
        }
    }

    @Override
    public synchronized void groupClosed(GroupId group) {
        leaders.remove(group);
        leaderlessSinceNanos.remove(group);
    }

    @Override
    public void applied(GroupId group, long waitNanos, long nanos, int entries) {
        second().applied.add(entries);
    }

    @Override
    public void entriesCommitted(GroupId group, long entries) {
        second().committed.add(entries);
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

    /** Returns the load in the last complete seconds. */
    synchronized Activity activity() {
        long last = second().number - 1;
        List<Activity.Second> recent =
                LongStream.range(0, RECENT_SECONDS).mapToObj(age -> describe(last - age)).toList();
        Activity.Second latest = recent.getFirst();
        Second measured = find(last);
        return new Activity(
                clock.wallMillis(),
                measured == null ? 0 : measured.applied.doubleValue(),
                (double) latest.committed(),
                latest.commitP50Millis(),
                latest.commitP99Millis(),
                recent);
    }

    private @Nullable Second find(long number) {
        return complete.stream().filter(each -> each.number == number).findFirst().orElse(null);
    }

    private Activity.Second describe(long number) {
        Second second = find(number);
        if (second == null) {
            return new Activity.Second(number, 0, null, null);
        }
        long[] sorted = new long[Math.min(second.commits.get(), LATENCY_SAMPLES)];
        Arrays.setAll(sorted, second.latencyNanos::get);
        Arrays.sort(sorted);
        return new Activity.Second(
                number,
                second.committed.sum(),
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
            complete.addFirst(current);
            if (complete.size() > RECENT_SECONDS) {
                complete.removeLast();
            }
            current = new Second(now);
        }
        return current;
    }
}
