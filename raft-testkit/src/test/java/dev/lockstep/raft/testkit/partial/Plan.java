package dev.lockstep.raft.testkit.partial;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster and the fault that a seed selects.
 *
 * @param witness whether the last host is a witness
 * @param faulty the host with the fault
 * @param peer the other end, if the fault affects one link
 * @param preferred the only host with the highest priority, or null if all are equal
 * @param balances whether the application calls {@code balanceLeaders} periodically
 * @param onMillis the usual length of an episode of the fault
 * @param offMillis the usual time between episodes, or 0 if the fault is continuous
 * @param delayMillis the time that a slow link adds to a round trip, or a slow disk to a sync
 */
record Plan(
        long seed,
        Kind kind,
        List<NodeId> nodes,
        boolean witness,
        NodeId faulty,
        NodeId peer,
        @Nullable NodeId preferred,
        int groups,
        boolean balances,
        int onMillis,
        int offMillis,
        int delayMillis) {
    static final long MILLI = 1_000_000;
    static final long ELECTION_NANOS = RaftOptions.defaults().electionTimeout().toNanos();
    static final long FAULT_NANOS = 120 * ELECTION_NANOS;

    enum Kind {
        FLAPPING,
        PAUSES,
        CRASHES,
        LARGE_PACKETS_LOST,
        SLOW_LINK,
        BROKEN_LINK,
        ONE_WAY_LINK,
        SLOW_DISK
    }

    /** Consecutive seeds cycle through the kinds, and then through the choices of priority. */
    static Plan of(long seed) {
        SeededRandom random = new SeededRandom(seed).fork("plan");
        Kind kind = Kind.values()[Math.floorMod(seed, Kind.values().length)];
        List<NodeId> nodes =
                IntStream.range(0, random.chance(0.25) ? 5 : 3)
                        .mapToObj(i -> NodeId.of("n" + i))
                        .toList();
        NodeId faulty = random.pick(nodes);
        List<NodeId> others = nodes.stream().filter(node -> !node.equals(faulty)).toList();
        NodeId preferred =
                switch (Math.floorMod(seed / Kind.values().length, 4)) {
                    case 0 -> faulty;
                    case 2 -> random.pick(others);
                    default -> null;
                };
        boolean continuous =
                switch (kind) {
                    case FLAPPING, PAUSES, CRASHES -> false;
                    case LARGE_PACKETS_LOST -> true;
                    default -> random.nextBoolean();
                };
        int groups = random.chance(0.4) ? 3 : 1;
        return new Plan(
                seed,
                kind,
                nodes,
                random.chance(0.35),
                faulty,
                random.pick(others),
                preferred,
                groups,
                groups > 1 && random.nextBoolean(),
                random.nextInt(500, 8_000),
                continuous ? 0 : random.nextInt(1_000, 12_000),
                random.nextInt(300, 2_000));
    }

    List<NodeId> fullNodes() {
        return witness ? nodes.subList(0, nodes.size() - 1) : nodes;
    }

    boolean affectsOneLink() {
        return switch (kind) {
            case SLOW_LINK, BROKEN_LINK, ONE_WAY_LINK -> true;
            // A witness receives no commands, so only the link between two full hosts loses any.
            case LARGE_PACKETS_LOST -> fullNodes().size() == 2 && fullNodes().contains(faulty);
            default -> false;
        };
    }

    /** Neither end of a faulty link is more at fault than the other, so both count as healthy. */
    boolean isHealthy(NodeId node) {
        return affectsOneLink() || !node.equals(faulty);
    }

    List<NodeId> healthyFullNodes() {
        return fullNodes().stream().filter(this::isHealthy).toList();
    }

    boolean isContinuous() {
        return offMillis == 0;
    }
}
