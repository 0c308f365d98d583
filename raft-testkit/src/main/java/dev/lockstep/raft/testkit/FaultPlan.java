package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.host.ClusterSetup;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Configures one simulation run: the cluster, the workload, and which faults occur how often. Each
 * seed enables a different subset of faults (swarm testing), because a fault that is always present
 * can hide bugs that appear only without it.
 *
 * <p>Seeds draw these variations:
 *
 * <ul>
 *   <li>2 or 4 hosts instead of 3 or 5: 20%
 *   <li>one witness: 30% of those with 3 or more hosts
 *   <li>one or two spare hosts: 40%
 *   <li>quiescence as early as possible: one third
 *   <li>durable state machines that lose unsynced commits in a crash: 30%
 *   <li>checkpoints, in real temporary files: half of those with durable state machines
 *   <li>messages pass through the production codec: 30%
 *   <li>only 2 to 64 KiB of the memory budget free for each use: one eighth
 *   <li>mixed wire versions: half of those with the codec
 * </ul>
 *
 * <p>Spare hosts join with an empty directory, as voters or as learners that are promoted later,
 * and some replace a dead member. If the group has a witness, one spare is a witness too. Removed
 * members return as new incarnations, after their disk is wiped or the group is removed from the
 * running host.
 *
 * @param nodes the initial number of hosts
 * @param witness the number of the witness host, starting at 1, or 0 for none
 * @param spares the number of additional, empty hosts that may join later
 * @param network the network's latency and fault rates
 * @param scheduling the task scheduling delays
 * @param disk the disk latency
 * @param meanSeconds the mean interval between faults of each kind, cluster-wide; an absent kind
 *     never occurs
 * @param maxDriftPpm the maximum drift of a monotonic clock, in parts per million
 * @param lendsLoop whether the transport shares its event loop with the host, as in production
 * @param namesKeptInOrder whether directory changes become durable in order, as with a journal
 * @param copyOnWrite whether a full disk also refuses overwrites
 * @param wireCodec whether each message passes through the production codec
 * @param upgrades whether a restarting host may switch between the current wire format and a
 *     simulated later one
 * @param ownState whether state machines persist their own state
 * @param traffic the client workload
 * @param options the group's options on every host
 */
public record FaultPlan(
        int nodes,
        int witness,
        int spares,
        NetworkFaults network,
        SchedulingDelays scheduling,
        DiskLatency disk,
        Map<FaultKind, Double> meanSeconds,
        long maxDriftPpm,
        boolean lendsLoop,
        boolean namesKeptInOrder,
        boolean copyOnWrite,
        boolean wireCodec,
        boolean upgrades,
        boolean ownState,
        Traffic traffic,
        RaftOptions options) {
    private static final long MILLI = 1_000_000;
    private static final int MAX_DRIFT_PPM = 1_000;
    private static final int MAX_SPARES = 2;

    public FaultPlan {
        meanSeconds = meanSeconds.isEmpty() ? Map.of() : new EnumMap<>(meanSeconds);
    }

    /** Returns a plan without faults. */
    public static FaultPlan none(int nodes) {
        return new FaultPlan(
                nodes,
                0,
                0,
                NetworkFaults.NONE,
                SchedulingDelays.CALM,
                DiskLatency.FAST,
                Map.of(),
                0,
                true,
                true,
                false,
                true,
                false,
                false,
                Traffic.BUSY,
                options(500).build());
    }

    /** Derives a plan from a seed. */
    public static FaultPlan of(SeededRandom seed) {
        SeededRandom random = seed.fork("plan");
        int odd = random.chance(0.7) ? 3 : 5;
        FaultPlan plan = of(random.chance(0.2) ? odd - 1 : odd, seed);
        return plan.nodes > 2 && random.chance(0.3)
                ? plan.withWitness(1 + random.nextInt(plan.nodes))
                : plan;
    }

    /** Derives a plan for the given number of hosts from a seed. */
    public static FaultPlan of(int nodes, SeededRandom seed) {
        SeededRandom random = seed.fork("world");
        SeededRandom ofHosts = seed.fork("hosts that come and go");
        int spares = ofHosts.chance(0.4) ? 1 + ofHosts.nextInt(MAX_SPARES) : 0;
        FaultPlan plan =
                new FaultPlan(
                        nodes,
                        0,
                        spares,
                        network(random),
                        random.chance(0.7) ? SchedulingDelays.CALM : SchedulingDelays.LOADED,
                        disk(random),
                        faults(random, ofHosts, spares),
                        random.chance(0.5) ? 0 : MAX_DRIFT_PPM,
                        random.chance(0.7),
                        random.chance(0.7),
                        seed.fork("copy on write").chance(0.2),
                        random.chance(0.3),
                        seed.fork("upgrades").chance(0.5),
                        seed.fork("own state").chance(0.3),
                        traffic(random, seed.fork("sessions")),
                        options(random));
        return plan.withRandomQuiescence(seed.fork("sleep"));
    }

    /** Returns a copy with the given mean intervals between faults, in seconds. */
    public FaultPlan withFaults(Map<FaultKind, Double> meanSecondsOfEach) {
        return new FaultPlan(
                nodes,
                witness,
                spares,
                network,
                scheduling,
                disk,
                meanSecondsOfEach,
                maxDriftPpm,
                lendsLoop,
                namesKeptInOrder,
                copyOnWrite,
                wireCodec,
                upgrades,
                ownState,
                traffic,
                options);
    }

    /** Returns a copy in which the given host, numbered from 1, is a witness. */
    public FaultPlan withWitness(int number) {
        return with(number, ownState, traffic, options);
    }

    /** Returns a copy in which all state machines persist their own state. */
    public FaultPlan withOwnState() {
        return with(witness, true, traffic, options);
    }

    ClusterSetup clusterSetup() {
        return new ClusterSetup(
                nodes,
                witness,
                spares,
                network,
                scheduling,
                disk,
                maxDriftPpm,
                lendsLoop,
                namesKeptInOrder,
                copyOnWrite,
                wireCodec,
                upgrades,
                ownState,
                options);
    }

    private FaultPlan with(
            int newWitness, boolean newOwnState, Traffic newTraffic, RaftOptions newOptions) {
        return new FaultPlan(
                nodes,
                newWitness,
                spares,
                network,
                scheduling,
                disk,
                meanSeconds,
                maxDriftPpm,
                lendsLoop,
                namesKeptInOrder,
                copyOnWrite,
                wireCodec,
                upgrades,
                newOwnState,
                newTraffic,
                newOptions);
    }

    private static NetworkFaults network(SeededRandom random) {
        return new NetworkFaults(
                50_000,
                random.chance(0.7) ? MILLI : 40 * MILLI,
                random.chance(0.5) ? 0 : random.nextDouble() * 0.15,
                random.chance(0.5) ? 0 : random.nextDouble() * 0.15,
                random.chance(0.5) ? 0 : random.nextDouble() * 0.3,
                (1 + random.nextLong(1_000)) * MILLI,
                random.chance(0.3),
                random.chance(0.7) ? 0 : 0.1);
    }

    private static DiskLatency disk(SeededRandom random) {
        if (random.chance(0.5)) {
            return DiskLatency.FAST;
        }
        return new DiskLatency(
                random.chance(0.5) ? 10_000 : 5 * MILLI,
                200_000,
                20 * MILLI,
                random.chance(0.5) ? 0 : 0.01,
                800 * MILLI);
    }

    private static Map<FaultKind, Double> faults(
            SeededRandom random, SeededRandom ofHosts, int spares) {
        Map<FaultKind, Double> mean = new EnumMap<>(FaultKind.class);
        for (FaultKind kind : FaultKind.values()) {
            SeededRandom dice = kind.changesHosts() ? ofHosts : random;
            double seconds =
                    kind.leastMeanSeconds()
                            + dice.nextDouble()
                                    * (kind.mostMeanSeconds() - kind.leastMeanSeconds());
            if (dice.chance(kind.chance()) && (kind != FaultKind.SPARE_HOST || spares > 0)) {
                mean.put(kind, seconds);
            }
        }
        return mean;
    }

    /**
     * Prefers light traffic, which fits more virtual time, and so more faults, into each CPU
     * second.
     */
    private static Traffic traffic(SeededRandom random, SeededRandom ofSessions) {
        return new Traffic(
                3 + random.nextInt(4),
                random.nextInt(3),
                ofSessions.chance(0.5) ? 1 : 2 + ofSessions.nextInt(3),
                random.pick(List.of(60L, 300L, 600L, 1_000L)) * MILLI,
                random.pick(List.of(3, 10, 40)));
    }

    /** Draws small limits to exercise disk reads, probing, queueing and backpressure. */
    private static RaftOptions options(SeededRandom random) {
        RaftOptions small =
                options(random.pick(List.of(300, 500, 1_000, 1_000)))
                        .cacheBytes(random.pick(List.of(0, 500, 8 << 10, 1 << 20)))
                        .maxAppendBytes(random.pick(List.of(100, 1 << 10, 64 << 10)))
                        .maxInflightMessages(random.pick(List.of(1, 4, 64)))
                        .maxUncommittedBytes(random.pick(List.of(2 << 10, 1 << 20)))
                        .maxApplyingBytes(random.pick(List.of(1 << 10, 1 << 20)))
                        .snapshotBytes(random.pick(List.of(1 << 10, 4 << 10, 16 << 10, 64 << 20)))
                        .keptLogBytes(random.pick(List.of(0, 1 << 10, 8 << 10)))
                        .snapshotChunkBytes(random.pick(List.of(256, 1 << 20)))
                        .snapshotsFromFollowers(random.nextBoolean())
                        .leaseReads(random.nextBoolean())
                        .clockDriftPpm(MAX_DRIFT_PPM)
                        .maxUnappliedBytes(random.pick(List.of(2 << 10, 1 << 20)))
                        .hostCacheBytes(random.pick(List.of(0, 2 << 10, 1 << 20)))
                        .build();
        // One small entry per round trip is less than the clients write: a follower on a slow link
        // would never catch up or serve a read.
        boolean isTooSlow = small.maxAppendBytes() == 100 && small.maxInflightMessages() == 1;
        return isTooSlow ? small.with().maxInflightMessages(4).build() : small;
    }

    /**
     * Enables the earliest possible quiescence in a third of the plans, with clients idle enough
     * for it.
     */
    private FaultPlan withRandomQuiescence(SeededRandom random) {
        if (random.nextInt(3) != 0) {
            return this;
        }
        Duration timeout = options.electionTimeout();
        Traffic quiet = traffic.thinking(20 * timeout.toNanos());
        RaftOptions quiescing = options.with().sleepAfter(timeout.multipliedBy(2)).build();
        return with(witness, ownState, quiet, quiescing);
    }

    private static RaftOptions.Builder options(int electionMillis) {
        return RaftOptions.defaults()
                .with()
                .electionTimeout(Duration.ofMillis(electionMillis))
                .proposalTimeout(Duration.ofSeconds(3))
                // Low values exercise session expiry and state comparison.
                .sessionTimeout(Duration.ofSeconds(5))
                .maxSessionAnswers(4)
                .compareStateEvery(50)
                .cacheBytes(8 << 10)
                .maxAppendBytes(1 << 10)
                .maxInflightMessages(4);
    }
}
