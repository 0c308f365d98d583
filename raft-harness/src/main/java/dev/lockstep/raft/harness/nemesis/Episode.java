package dev.lockstep.raft.harness.nemesis;

import dev.lockstep.raft.harness.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/** One occurrence of a fault, from injection to healing. Confined to the schedule's thread. */
public final class Episode {
    /** A fault lasts 3 to 6 steps, which is several election timeouts. */
    private static final Duration STEP = Duration.ofSeconds(1);

    /** An action on the cluster. */
    @FunctionalInterface
    public interface Action {
        /** Performs the action. */
        void run() throws IOException, InterruptedException;
    }

    private final Cluster cluster;
    private final String leader;
    private final Random random;
    private final boolean first;
    private final Ticker ticker;
    private final Recovery recovery;
    private Duration duration;
    private final List<String> notes = new ArrayList<>();
    private final List<Action> repeated = new ArrayList<>();
    private final Deque<Action> healing = new ArrayDeque<>();

    Episode(
            Cluster cluster,
            String leader,
            long seed,
            boolean first,
            Ticker ticker,
            Recovery recovery) {
        this.first = first;
        this.cluster = cluster;
        this.leader = leader;
        this.random = new Random(seed);
        this.ticker = ticker;
        this.recovery = recovery;
        this.duration = STEP.multipliedBy(random.nextInt(3, 7));
    }

    /** Returns the cluster. All of its nodes were serving before this episode. */
    public Cluster cluster() {
        return cluster;
    }

    /** Returns the node that led when this episode began. */
    public String leader() {
        return leader;
    }

    /** Returns the seeded generator for this episode's choices. */
    public Random random() {
        return random;
    }

    /** Returns all nodes in a new random order, with the leader first half of the time. */
    public List<String> targets() {
        List<String> nodes = new ArrayList<>(cluster.nodes());
        nodes.remove(leader);
        Collections.shuffle(nodes, random);
        boolean leaderFirst = nodes.isEmpty() || random.nextBoolean();
        nodes.add(leaderFirst ? 0 : 1 + random.nextInt(nodes.size()), leader);
        return nodes;
    }

    /** Adds to the fault's description in the progress output and the report. */
    public void note(String text) {
        notes.add(text);
    }

    /** Registers an action that runs about once a second while the fault lasts. */
    public void repeat(Action action) {
        repeated.add(action);
    }

    /** Registers an action that undoes the fault. The last one registered runs first. */
    public void onHeal(Action action) {
        healing.push(action);
    }

    /**
     * Repeats an action until it no longer throws {@link IOException}.
     *
     * @param goal what the action waits for, to complete the words "gave up waiting for"
     * @throws RecoveryException if the recovery timeout passes, or a node exits unexpectedly
     */
    public void retry(String goal, Action action) throws InterruptedException {
        recovery.await(
                goal,
                () -> {
                    action.run();
                    return true;
                });
    }

    /** Registers an action that runs when all faults have been undone. */
    void afterHeal(Action action) {
        healing.addLast(action);
    }

    void holdAtLeast(Duration minimum) {
        duration = Collections.max(List.of(duration, minimum));
    }

    /** Lets the clients work on the cluster in its present state for a moment. */
    void waitOneStep() throws InterruptedException {
        ticker.sleep(STEP);
    }

    /** Returns whether no other episode has run on the cluster. */
    boolean isFirst() {
        return first;
    }

    Recovery recovery() {
        return recovery;
    }

    void hold() throws IOException, InterruptedException {
        long start = ticker.nanoTime();
        while (ticker.nanoTime() - start < duration.toNanos()) {
            for (Action action : repeated) {
                action.run();
            }
            waitOneStep();
        }
    }

    void heal() throws IOException, InterruptedException {
        while (!healing.isEmpty()) {
            healing.pop().run();
        }
    }

    String description() {
        return String.join("; ", notes) + " (leader was " + leader + ")";
    }
}
