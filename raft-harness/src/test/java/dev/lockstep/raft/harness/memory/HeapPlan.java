package dev.lockstep.raft.harness.memory;

import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.List;

/**
 * The sizes and speeds of one run in a small heap.
 *
 * @param stateBytes the size of each group's snapshot
 * @param slow the component of one host that is slow
 * @param sessions whether half of the writes use sessions
 * @param events whether each command also publishes an event of the result's size
 * @param concurrentQueries whether queries run on the query threads
 * @param compacts whether no log is kept before a snapshot, so that a short outage needs one
 */
record HeapPlan(
        long seed,
        int groups,
        int commandBytes,
        int resultBytes,
        int stateBytes,
        Slow slow,
        boolean sessions,
        boolean events,
        boolean concurrentQueries,
        boolean compacts,
        String collector) {
    enum Slow {
        NOTHING,
        DISK,
        LINK,
        STATE_MACHINE
    }

    private static final List<Integer> SIZES = List.of(16, 1 << 10, 32 << 10, 600 << 10, 1 << 20);

    /** Any four consecutive seeds have every kind of slowness, and any five every group count. */
    static HeapPlan of(long seed) {
        SeededRandom random = new SeededRandom(seed);
        int groups = List.of(1, 40, 1_000, 4, 200).get(Math.floorMod(seed, 5));
        return new HeapPlan(
                seed,
                groups,
                random.pick(SIZES),
                random.pick(SIZES),
                random.pick(List.of(1 << 20, 64 << 20)) / groups,
                Slow.values()[Math.floorMod(seed, 4)],
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextBoolean(),
                random.nextBoolean(),
                random.pick(List.of("G1", "Serial")));
    }

    static String groupName(int number) {
        return "g" + number;
    }
}
