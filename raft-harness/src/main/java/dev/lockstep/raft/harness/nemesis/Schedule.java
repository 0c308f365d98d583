package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Runs nemeses one after another, in rounds that visit each once in a shuffled order. After each
 * fault, the schedule waits until every node serves again.
 *
 * <p>The seed determines the order, the durations and the random choices of each fault. The cluster
 * determines which node leads, so two runs can affect different nodes.
 */
public final class Schedule {
    /** The time without faults before each episode. */
    private static final Duration QUIET = Duration.ofSeconds(3);

    /** Receives the start and end of each fault, on the thread that runs the schedule. */
    public interface Listener {
        /** Called just before the fault is injected. */
        void started(String nemesis);

        /** Called when the fault has been healed, or when injecting or healing it has failed. */
        void ended(String nemesis, String description);

        /** Called when every node serves again after the fault. */
        default void recovered() {}
    }

    private final List<Nemesis> nemeses;
    private final long seed;
    private final Duration recoveryTimeout;
    private final Ticker ticker;

    /**
     * Creates a schedule. Without nemeses, it only waits.
     *
     * @param recoveryTimeout how long each step of a recovery may take, such as the start of a node
     */
    public Schedule(List<Nemesis> nemeses, long seed, Duration recoveryTimeout) {
        this(nemeses, seed, recoveryTimeout, Ticker.SYSTEM);
    }

    Schedule(List<Nemesis> nemeses, long seed, Duration recoveryTimeout, Ticker ticker) {
        this.nemeses = List.copyOf(nemeses);
        this.seed = seed;
        this.recoveryTimeout = recoveryTimeout;
        this.ticker = ticker;
    }

    /**
     * Injects faults, at least one, until the duration has passed, and returns when the cluster has
     * recovered from the last. If it throws, a fault may still be active.
     *
     * @throws RecoveryException if the cluster does not recover from a fault
     * @throws IOException if the backend cannot inject or heal a fault
     */
    public void run(Cluster cluster, Duration duration, Listener listener)
            throws IOException, InterruptedException {
        if (nemeses.isEmpty()) {
            ticker.sleep(duration);
            return;
        }
        long start = ticker.nanoTime();
        // The first values of Random are similar for similar seeds, so mix the seed.
        Random random = new Random(new SplittableRandom(seed).nextLong());
        Recovery recovery = new Recovery(cluster, ticker, recoveryTimeout);
        List<Nemesis> round = shuffled(random);
        // The upgrade comes first, so that the other faults test the current version.
        round.sort(Comparator.comparing(nemesis -> !nemesis.needsPreviousVersion()));
        ticker.sleep(QUIET);
        boolean first = true;
        do {
            if (round.isEmpty()) {
                round = shuffled(random);
            }
            Nemesis nemesis = round.remove(0);
            // With its own generator, an episode's choices cannot change later episodes.
            Episode episode =
                    new Episode(
                            cluster,
                            recovery.awaitLeader(),
                            random.nextLong(),
                            first,
                            ticker,
                            recovery);
            first = false;
            listener.started(nemesis.name());
            try {
                nemesis.inject(episode);
                episode.hold();
                episode.heal();
            } finally {
                listener.ended(nemesis.name(), episode.description());
            }
            recovery.awaitAllReady();
            listener.recovered();
            ticker.sleep(QUIET);
        } while (ticker.nanoTime() - start < duration.toNanos());
    }

    private List<Nemesis> shuffled(Random random) {
        List<Nemesis> round = new ArrayList<>(nemeses);
        Collections.shuffle(round, random);
        return round;
    }
}
