package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.testkit.engine.SimulationError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Samples the leader's log time and checks that it advances with virtual time, within 2%. A change
 * of leader may break that only if a replica has just started or does not know the time, because
 * lost messages can then leave the new leader with nothing but wall clocks.
 */
public final class LogTimeChecker {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long PERIOD_NANOS = 200 * NANOS_PER_MILLI;

    /** Covers rounding and the slew that a leader applies after quiescence. */
    private static final long SLACK_MILLIS = 110;

    /** A follower within this distance of its leader knows the time. */
    private static final long AGREEMENT_MILLIS = 500;

    private final SimulatedCluster cluster;

    /** The log time when the leader's log was first seen to end at each position. */
    private final TreeMap<LogPosition, Long> appendedBy = new TreeMap<>();

    /** The replicas that knew the time at the last sample. */
    private final List<RaftGroup> informed = new ArrayList<>();

    private boolean continuous;
    private @Nullable Sample firstOfTerm;
    private @Nullable Sample last;

    private record Sample(long term, long virtualMillis, long logMillis) {}

    public LogTimeChecker(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** Samples periodically until the run ends. */
    public void schedule() {
        cluster.time()
                .after(
                        PERIOD_NANOS,
                        "log time check",
                        () -> {
                            sample();
                            schedule();
                        });
    }

    private void sample() {
        List<RaftGroup> running =
                cluster.machines().stream()
                        .map(SimulatedMachine::group)
                        .filter(Objects::nonNull)
                        .toList();
        continuous &= informed.containsAll(running);
        SimulatedMachine machine = cluster.leader();
        RaftGroup leader = machine == null ? null : machine.group();
        if (leader == null) {
            return;
        }
        GroupStatus status = leader.status();
        if (last != null && status.term() < last.term) {
            return; // deposed, but not aware of it yet
        }
        Sample now =
                new Sample(
                        status.term(),
                        cluster.time().now() / NANOS_PER_MILLI,
                        leader.logTimeMillis());
        if (firstOfTerm != null && firstOfTerm.term == now.term) {
            compare(firstOfTerm, now, SLACK_MILLIS);
        } else {
            firstOfTerm = now;
            if (last != null && continuous) {
                cluster.time().sometimes().hit("log time checked across a change of leader");
                compare(last, now, 3 * AGREEMENT_MILLIS); // a slow reply can add to the error
            }
        }
        last = now;
        appendedBy.putIfAbsent(
                new LogPosition(now.term, Math.max(1, status.lastIndex())), now.logMillis);
        informed.clear();
        for (RaftGroup replica : running) {
            if (replica.status().term() == now.term
                    && Math.abs(replica.logTimeMillis() - now.logMillis) <= AGREEMENT_MILLIS) {
                informed.add(replica);
            }
        }
        continuous = informed.size() == running.size();
    }

    private static void compare(Sample from, Sample to, long slackMillis) {
        long real = to.virtualMillis - from.virtualMillis;
        long logged = to.logMillis - from.logMillis;
        if (Math.abs(logged - real) > real / 50 + slackMillis) {
            throw new SimulationError(
                    "log time advanced by "
                            + logged
                            + " ms in "
                            + real
                            + " ms, from "
                            + from
                            + " to "
                            + to);
        }
    }

    /** Checks that no command's timestamp is ahead of the log time that its leader reported. */
    public void check(List<Command> commands) {
        for (Command command : commands) {
            Map.Entry<LogPosition, Long> bound = appendedBy.ceilingEntry(command.position());
            if (bound != null
                    && bound.getKey().term() == command.position().term()
                    && command.timestampMillis() > bound.getValue() + SLACK_MILLIS) {
                throw new SimulationError(
                        command + " is ahead of its leader's log time " + bound.getValue());
            }
        }
    }
}
