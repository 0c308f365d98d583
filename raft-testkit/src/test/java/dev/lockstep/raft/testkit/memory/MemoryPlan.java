package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.List;

/**
 * The sizes and speeds of one memory run. Sizes are in proportion to the budget: the largest
 * command is to it as 1 MiB is to the budget of a 128 MiB heap.
 *
 * @param groups the number of groups under load
 * @param stateBytes the size of each group's snapshot
 * @param slow the component of one host that is slow
 * @param restartsSlowHost whether the slow host is the one that restarts under load
 * @param compacts whether no log is kept before a snapshot, so that a short outage needs one
 */
record MemoryPlan(
        int budgetBytes,
        int groups,
        int commandBytes,
        int resultBytes,
        int stateBytes,
        Slow slow,
        boolean sessions,
        boolean events,
        boolean restartsSlowHost,
        boolean compacts) {
    enum Slow {
        NOTHING,
        DISK,
        LINK,
        STATE_MACHINE
    }

    static MemoryPlan draw(SeededRandom random) {
        int budgetBytes = random.pick(List.of(1 << 20, 1 << 20, 2 << 20));
        int groups = random.pick(List.of(1, 3, 10, 40));
        List<Integer> sizes = List.of(16, 1 << 10, budgetBytes / 128, budgetBytes / 32);
        return new MemoryPlan(
                budgetBytes,
                groups,
                random.pick(sizes),
                random.pick(sizes),
                random.pick(List.of(1 << 10, 2 * budgetBytes)) / groups,
                random.pick(List.of(Slow.values())),
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextBoolean());
    }

    /** Returns the size of the largest command, result, append or snapshot chunk. */
    int largestItemBytes() {
        return budgetBytes / 32;
    }

    /** Leaves all limits on queues and caches at their defaults, far above the budget. */
    RaftOptions options() {
        RaftOptions.Builder options =
                RaftOptions.defaults()
                        .with()
                        .maxAppendBytes(largestItemBytes())
                        .snapshotChunkBytes(largestItemBytes());
        return (compacts ? options.keptLogBytes(0) : options).build();
    }
}
