package dev.lockstep.raft.testkit.explore;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Searches the reachable states breadth first, until it reaches a state limit, runs out of states
 * or finds a violation, to which it prints a shortest path. States are identified by 64-bit
 * digests; the chance of a collision among ten million is three in a million.
 *
 * <p>A state consists of three servers (in some setups two and a witness, or four) and the messages
 * in flight. For each server it covers the whole core, the durable and the pending writes, and what
 * the server has acknowledged. A test checks that states with equal digests behave alike under
 * different timing.
 *
 * <p>A message arrives, arrives twice, arrives after the receiver's leader has timed out, or is
 * lost. A timer fires. A client proposes, reads or requests a transfer. A disk delays its writes. A
 * process crashes and restarts with any prefix of its pending writes, including part of one.
 *
 * <p>The number of terms, of distinct messages in flight and of external events (everything but
 * deliveries) on a path is limited; excess messages are dropped. A delivery counts as one step and
 * an external event as three. Paths start at bootstrap and at states that are too deep to reach,
 * such as figures 7 and 8 of the Raft paper. The output gives the bounds and says when all states
 * within them have been visited.
 *
 * <p>After each action the explorer checks the following, and prints the path to any violation:
 *
 * <ul>
 *   <li>Election safety, log matching, state machine safety and the core's invariants hold.
 *   <li>Leader completeness holds, as does its induction step: no quorum would elect a server that
 *       lacks a committed entry.
 *   <li>A leader has the votes of a quorum. Its commits are durable on a quorum and never dropped.
 *   <li>No server votes twice in a term, or announces a term or acknowledges an entry that is not
 *       on its disk.
 *   <li>A witness never leads, and follows the same rules as in the simulator.
 *   <li>A linearizable read sees everything committed before it.
 * </ul>
 */
final class Explorer {
    /**
     * The cost of an external event, in deliveries. At a cost of one, most explored states would
     * have several events whose messages are still undelivered.
     */
    private static final int EVENT = 3;

    private static final long REPORT_NANOS = 5_000_000_000L;

    private final Model model;
    private final Bounds bounds;
    private final StateSpace space;
    private final long maxStates;
    private final PrintStream out;
    private final LongTable visited;
    private final SearchTree trail = new SearchTree();
    private final List<IntQueue> frontier = new ArrayList<>();
    private final List<List<Integer>> initialStates = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private long reportedNanos = startNanos;
    private int depth;
    private long transitions;
    private boolean all;
    private @Nullable Violation violation;
    private List<String> path = List.of();

    /**
     * Creates an explorer with the model's bounds.
     *
     * @param maxStates the number of distinct states at which to stop
     * @param out receives progress lines and the path to a violation
     */
    Explorer(Model model, long maxStates, PrintStream out) {
        this(model, model.bounds(), maxStates, out);
    }

    Explorer(Model model, Bounds bounds, long maxStates, PrintStream out) {
        this.model = model;
        this.bounds = bounds;
        this.space = new StateSpace(model.symbols(), bounds);
        this.maxStates = maxStates;
        this.out = out;
        this.visited = new LongTable((int) Math.min(maxStates, 1 << 24));
    }

    /** Explores and prints the result. Returns the first violation, or null. */
    @Nullable Violation run() {
        out.println(model + ": " + model.size + " servers, " + bounds);
        begin();
        search();
        out.println(figures());
        if (violation != null) {
            out.println("VIOLATION " + violation.getMessage());
            path.forEach(out::println);
        }
        return violation;
    }

    private void search() {
        for (; violation == null && depth < frontier.size(); depth++) {
            IntQueue queue = frontier.get(depth);
            while (!queue.isEmpty()) {
                int[] numbered = queue.remove();
                int last = numbered.length - 1;
                expand(numbered[last], Arrays.copyOf(numbered, last));
                if (violation != null || visited.size() >= maxStates) {
                    return;
                }
                report();
            }
        }
        all = violation == null;
    }

    private void begin() {
        for (InitialState initial : model.initialStates()) {
            Script script = new Script(space);
            try {
                initial.play(script);
            } catch (Violation why) {
                found(why, script.actions(), List.of());
                return;
            }
            initialStates.add(script.actions());
            int[] state = script.end();
            if (visited.add(space.digest(state))) {
                enqueue(0, state, trail.addRoot(initialStates.size() - 1));
            }
        }
    }

    /** Queues a state with the others at the same distance from an initial state. */
    private void enqueue(int distance, int[] state, int number) {
        while (frontier.size() <= distance) {
            frontier.add(new IntQueue());
        }
        int[] numbered = Arrays.copyOf(state, state.length + 1);
        numbered[state.length] = number;
        frontier.get(distance).add(numbered);
    }

    private void found(Violation why, List<Integer> before, List<Integer> after) {
        if (violation == null) {
            violation = why;
            List<Integer> actions = new ArrayList<>(before);
            actions.addAll(after);
            path = new PathFormatter(space).format(actions);
        }
    }

    private List<Integer> initialStateOf(int number) {
        return initialStates.get(trail.initialStateOf(number));
    }

    private List<Integer> actionsTo(int number, int action) {
        List<Integer> actions = new ArrayList<>(trail.to(number));
        actions.add(action);
        return actions;
    }

    private void expand(int number, int[] state) {
        space.successors(
                state,
                new StateSpace.Successors() {
                    @Override
                    public void next(int action, int[] next) {
                        transitions++;
                        if (visited.add(space.digest(next))) {
                            enqueue(
                                    depth + (space.isEvent(action) ? EVENT : 1),
                                    next,
                                    trail.add(number, action));
                        }
                    }

                    @Override
                    public void broken(int action, Violation why) {
                        found(why, initialStateOf(number), actionsTo(number, action));
                    }
                });
    }

    private void report() {
        if ((transitions & 0xff) == 0 && System.nanoTime() - reportedNanos > REPORT_NANOS) {
            reportedNanos = System.nanoTime();
            out.println(figures());
        }
    }

    long transitions() {
        return transitions;
    }

    long states() {
        return visited.size();
    }

    int depth() {
        return depth;
    }

    /** Returns whether every state within the bounds was explored. */
    boolean isComplete() {
        return all;
    }

    private String figures() {
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return String.format(
                "%,d states%s, all to depth %d%s; %,d transitions in %.1f s (%,.0f/s);"
                        + " %,d states of single servers, %,d core steps",
                visited.size(),
                all ? " (all within the bounds)" : "",
                depth,
                all ? "" : ", some at " + (depth + 1),
                transitions,
                seconds,
                transitions / seconds,
                space.servers.count(),
                space.servers.steps());
    }
}
