package dev.lockstep.raft.testkit.load;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import java.util.List;

/** Checks that a node catches up and is a voter within the time that its link and state allow. */
final class CatchUpBound {
    /** A node has caught up when it has applied what the leader had applied this long ago. */
    private static final long LAG_NANOS = 500 * LoadPlan.MILLI;

    private final VirtualTime time;
    private final LoadPlan plan;
    private final LoadNode leader;
    private final LoadNode node;
    private final long steadyIndex;
    private final long startNanos;
    private final long startIndex;

    /**
     * Starts the clock.
     *
     * @param steadyIndex the last index before the steady writes
     */
    CatchUpBound(
            VirtualTime time, LoadPlan plan, LoadNode leader, LoadNode node, long steadyIndex) {
        this.time = time;
        this.plan = plan;
        this.leader = leader;
        this.node = node;
        this.steadyIndex = steadyIndex;
        startNanos = time.now();
        startIndex = leader.group().status().lastIndex();
    }

    /** Runs the simulation until the node has caught up. */
    void awaitCatchUp() {
        long worstNanos = boundNanos(plan.stateBytes(), 2 * plan.stateBytes(), 0);
        long target;
        do {
            require("catch up", time.now(), worstNanos);
            target = leader.group().status().applied();
            time.runFor(LAG_NANOS);
        } while (node.group().status().applied() < target || !isVoter());

        // The bound can be tightened now that it is known what the node had to fetch.
        List<SizedMachine.Restore> restores = node.machine().restores();
        long restoredBytes = restores.stream().mapToLong(SizedMachine.Restore::bytes).sum();
        if (node.installed().isEmpty()) {
            time.sometimes().hit("load: caught up from the log");
            require("catch up", time.now(), boundNanos(0, restoredBytes, 0));
            return;
        }
        SizedMachine.Restore fetched = restores.get(restores.size() - 1);
        time.sometimes().hit("load: caught up from a snapshot");
        if (fetched.bytes() >= 1024 * LoadPlan.MIB) {
            time.sometimes().hit("load: caught up from a snapshot of 1 GiB or more");
        }
        if (plan.joins()) { // a restarted node may still be busy with its own snapshot and log
            require(
                    "receive its snapshot",
                    fetched.atNanos(),
                    plan.transferBoundNanos(fetched.bytes()));
        }
        require(
                "catch up",
                time.now(),
                boundNanos(fetched.bytes(), restoredBytes, node.installed().get(0)));
    }

    private boolean isVoter() {
        Configuration members = leader.group().members();
        return members != null
                && members.membership().voters().stream()
                        .anyMatch(voter -> voter.node().equals(node.id()));
    }

    private long boundNanos(long fetchedBytes, long restoredBytes, long snapshotIndex) {
        long nanos = plan.transferBoundNanos(fetchedBytes) + plan.serializeNanos(restoredBytes);
        if (!plan.joins()) {
            nanos += steadyIndex * plan.applyNanos(); // replay of its own log
        } else if (snapshotIndex < steadyIndex) {
            nanos +=
                    steadyIndex * Math.max(plan.applyNanos(), plan.replicateNanos(0))
                            + 2 * plan.replicateNanos(plan.maxCommandBytes());
        }
        return plan.catchUpBoundNanos(
                nanos, Math.max(0, startIndex - Math.max(steadyIndex, snapshotIndex)));
    }

    private void require(String what, long atNanos, long boundNanos) {
        if (atNanos - startNanos > boundNanos) {
            throw new SimulationError(
                    String.format(
                            "%s did not %s within the bound of %s: %s passed",
                            node.id(),
                            what,
                            VirtualTime.seconds(boundNanos),
                            VirtualTime.seconds(atNanos - startNanos)));
        }
    }
}
