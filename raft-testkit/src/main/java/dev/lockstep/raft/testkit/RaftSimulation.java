package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.application.Application;
import dev.lockstep.raft.testkit.application.Registers;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Verdict;
import dev.lockstep.raft.testkit.diagnosis.FailedRun;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.net.NetworkFigures;
import dev.lockstep.raft.testkit.host.CheckpointFiles;
import dev.lockstep.raft.testkit.host.LogTimeChecker;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.load.LoadSimulation;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import dev.lockstep.raft.testkit.wire.MessageCoverage;
import dev.lockstep.raft.testkit.workload.LivenessProbe;
import dev.lockstep.raft.testkit.workload.Workload;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs a whole cluster on one thread in virtual time. The production runtime and write-ahead log
 * run on simulated disks, clocks and a simulated network, under the faults of a {@link FaultPlan}.
 *
 * <p>A run first injects faults. It then heals a majority, which must make progress within a time
 * limit while the other machines stay faulty. Finally it heals everything, waits for all surviving
 * replicas to catch up, and checks the client history and the replicas' states.
 *
 * <p>These properties are checked during a run:
 *
 * <ul>
 *   <li>Each term has at most one leader, terms never decrease, and no replica votes twice in a
 *       term.
 *   <li>A leader has durable votes from a quorum and holds every applied entry.
 *   <li>Recovery returns all synced data, and no snapshot that the replica never had.
 *   <li>Logs that share an entry are identical before it.
 *   <li>An applied entry is durable on a quorum and is never truncated. Quorums follow the
 *       membership in force, need both halves of a joint configuration, and count incarnations: a
 *       wiped disk counts only for what it held before.
 *   <li>A witness stores no command payloads. It receives an entry only once a quorum of full
 *       replicas holds it or, if the leader reports that it depends on the witness, enough of them
 *       that the witness completes a quorum.
 *   <li>Replicas apply the same commands and return the same results.
 *   <li>A replica halts only because of an injected fault, and with a matching fault code. A
 *       corrupt disk never yields wrong data.
 *   <li>Log time advances with virtual time, within 2%, in each term and across elections among
 *       replicas that know the time.
 *   <li>The core's own invariants hold.
 * </ul>
 *
 * <p>These are checked at the end:
 *
 * <ul>
 *   <li>No acknowledged command is lost, and none is applied more often than it was proposed.
 *   <li>The client history is linearizable.
 *   <li>Each read, at any level, saw exactly the state at the index that it reported.
 *   <li>Each replica answers queries like a new state machine that applies the same log.
 * </ul>
 *
 * <p>This class is not thread-safe.
 */
public final class RaftSimulation {
    private static final long SECOND = 1_000_000_000L;
    private static final long MILLI = 1_000_000L;
    private static final long CALM_START_NANOS = 5 * SECOND;
    private static final long FAULTS_NANOS = 60 * SECOND;

    /**
     * The time for a healed majority to detect dead connections (3 s keepalive), reconnect and
     * elect a leader.
     */
    private static final long PROGRESS_NANOS = 15 * SECOND;

    /** As above, plus the time for lagging replicas to catch up. */
    private static final long RECOVERY_NANOS = 20 * SECOND;

    /** The polling interval for conditions that are expensive to evaluate. */
    private static final long POLL_NANOS = 20 * MILLI;

    /** A load run costs about as much CPU time as a run with faults, so few seeds have one. */
    private static final int SEEDS_PER_LOAD_RUN = 8;

    private static final int SEEDS_PER_MEMORY_SHORTAGE = 8;

    private static final int LARGE_CHUNK_BYTES = 1 << 20;

    private final long seed;
    private final FaultPlan plan;
    private final Supplier<? extends Application<?, ?>> application;
    private final Function<@Nullable String, String> replay;
    private @Nullable Set<Integer> only;
    private int keptEvents = 60;
    private boolean hasLoadRun;
    private boolean isShortOfMemory;
    private boolean hasCheckpoints;

    /**
     * Creates a simulation whose plan is derived from the seed. Every eighth seed also checks the
     * quality of service of a second cluster, whose state size, command size, links and state
     * machine speed the seed determines. That run adds only its coverage and trace hash to the
     * report. Half of the seeds with durable state machines give them checkpoints, in temporary
     * files.
     */
    public RaftSimulation(long seed) {
        this(
                seed,
                FaultPlan.of(new SeededRandom(seed)),
                Registers::new,
                faults -> javaLine(seed + "L", faults) + "\n    or: " + commandLine(seed, faults));
        hasLoadRun = seed % SEEDS_PER_LOAD_RUN == 0;
        isShortOfMemory = seed % SEEDS_PER_MEMORY_SHORTAGE == SEEDS_PER_MEMORY_SHORTAGE - 1;
        hasCheckpoints =
                plan.ownState() && new SeededRandom(seed).fork("checkpoints").nextBoolean();
    }

    /** Creates a simulation of the given plan. The seed determines all random choices. */
    public RaftSimulation(long seed, FaultPlan plan) {
        this(seed, plan, Registers::new, faults -> javaLine(seed + "L, plan", faults));
    }

    /**
     * @param replay formats the call that replays the given fault numbers, or all if they are null
     */
    RaftSimulation(
            long seed,
            FaultPlan plan,
            Supplier<? extends Application<?, ?>> application,
            Function<@Nullable String, String> replay) {
        this.seed = seed;
        this.plan = plan;
        this.application = application;
        this.replay = replay;
    }

    /**
     * Starts configuring a simulation of an application's state machine.
     *
     * <pre>{@code
     * RaftSimulation.of(Bank::new)
     *         .commands(random -> Bank.transfer(random.nextInt(9), random.nextInt(9), 5))
     *         .questions(random -> Bank.balance(random.nextInt(9)))
     *         .run(seed);
     * }</pre>
     *
     * @param machine creates a state machine in its initial state each time a replica starts
     */
    public static SimulationOf of(Supplier<? extends StateMachine> machine) {
        return new SimulationOf(machine);
    }

    /** Sets how many recent events a failure reports. The default is 60. */
    public RaftSimulation keepEvents(int events) {
        keptEvents = events;
        return this;
    }

    /** Restricts the run to the faults with the given numbers, as listed in a failure message. */
    public RaftSimulation only(Set<Integer> numbers) {
        only = Set.copyOf(numbers);
        return this;
    }

    private static String javaLine(String arguments, @Nullable String faults) {
        return "new RaftSimulation("
                + arguments
                + ")"
                + (faults == null ? "" : ".only(Set.of(" + faults + "))")
                + ".run();";
    }

    private static String commandLine(long seed, @Nullable String faults) {
        String all = "raft-testkit/simulate --seeds 1 --from " + seed;
        return faults == null
                ? all
                : all + " --only " + (faults.isEmpty() ? "0" : faults.replace(" ", ""));
    }

    private String replayOf(List<FaultAction> faults) {
        return replay.apply(
                only == null && faults.equals(actions())
                        ? null
                        : faults.stream()
                                .map(fault -> Integer.toString(fault.number()))
                                .collect(Collectors.joining(", ")));
    }

    /** Returns this run's faults in time order. */
    private List<FaultAction> actions() {
        List<FaultAction> all =
                FaultAction.drawn(
                        plan,
                        new SeededRandom(seed),
                        CALM_START_NANOS,
                        CALM_START_NANOS + FAULTS_NANOS);
        Set<Integer> kept = only;
        return kept == null
                ? all
                : all.stream().filter(action -> kept.contains(action.number())).toList();
    }

    /**
     * Runs the simulation on the calling thread.
     *
     * @return the run's statistics
     * @throws SimulationFailure if a safety or liveness check fails
     */
    public SimulationReport run() {
        return runAndShrink(0);
    }

    /** Like {@link #run()}, but spends up to the given time on reducing a failure's faults. */
    SimulationReport runAndShrink(int seconds) {
        return FailureExplainer.run(
                        seed,
                        actions(),
                        seconds,
                        this::replayOf,
                        (time, faults, recorder) -> run(application.get(), time, faults, recorder))
                .get();
    }

    /** Returns the remaining work, which shrinking skips: the load run and the statistics. */
    private <I, O> Supplier<SimulationReport> run(
            Application<I, O> replicated,
            VirtualTime time,
            List<FaultAction> actions,
            @Nullable RunRecorder recorder)
            throws FailedRun {
        long begin = System.nanoTime();
        long cpuBegin = cpuNanos();
        time.recent().keep(keptEvents);
        SimulatedCluster cluster =
                new SimulatedCluster(time, plan.clusterSetup(), replicated::machine);
        if (isShortOfMemory) {
            cluster.enableMemoryShortage();
        }
        Workload<I, O> workload = new Workload<>(cluster, plan.traffic().clientSetup(), replicated);
        Nemesis nemesis = new Nemesis(cluster, workload, plan.traffic());
        LogTimeChecker logTime = new LogTimeChecker(cluster);
        logTime.schedule();
        MessageCoverage watch = new MessageCoverage(time.sometimes());
        Consumer<Envelope> watchers = watch.andThen(cluster.safety()::sent);
        CheckpointFiles files = hasCheckpoints ? cluster.enableCheckpoints(killUntilNanos()) : null;
        cluster.network().watch(files == null ? watchers : watchers.andThen(files::sent));
        if (recorder != null) {
            recorder.observe(cluster, workload, nemesis);
        }
        try (files) {
            runPhases(cluster, workload, nemesis, actions);
            check(cluster, workload);
            logTime.check(cluster.safety().commands(SimulatedCluster.GROUP));
        } catch (RuntimeException | AssertionError error) {
            throw new FailedRun(
                    error,
                    plan.toString(),
                    time.recent().toString(),
                    () -> replicated.diagnose(cluster.safety().commands(SimulatedCluster.GROUP)));
        } finally {
            replicated.closeMachines();
        }
        return () -> finish(workload, nemesis, begin, cpuBegin);
    }

    /**
     * Returns when the kills end, or 0 for none. A download that is long enough to resume takes too
     * many small chunks, and much CPU time.
     */
    private long killUntilNanos() {
        return plan.options().snapshotChunkBytes() >= LARGE_CHUNK_BYTES
                        && new SeededRandom(seed).fork("long downloads").nextBoolean()
                ? FAULTS_NANOS
                : 0;
    }

    private SimulationReport finish(
            Workload<?, ?> workload, Nemesis nemesis, long begin, long cpuBegin) {
        SimulatedCluster cluster = workload.cluster();
        VirtualTime time = cluster.time();
        if (hasLoadRun) {
            VirtualTime load = runLoad();
            time.trace().add(load.trace().value());
            time.sometimes().counts().putAll(LoadSimulation.reachedGoals(load));
        }
        NetworkFigures messages = cluster.network().figures();
        return new SimulationReport(
                seed,
                plan.nodes(),
                time.now(),
                System.nanoTime() - begin,
                cpuNanos() - cpuBegin,
                time.trace().events(),
                cluster.safety().elections(),
                nemesis.counts(),
                time.sometimes().counts(),
                messages.sent(),
                messages.dropped(),
                workload.history().count(Operation.Outcome.OK),
                workload.history().count(Operation.Outcome.UNKNOWN),
                workload.history().count(Operation.Outcome.FAILED),
                time.trace().value());
    }

    /** Runs only this seed's load run, and returns its time, coverage and trace. */
    VirtualTime runLoad() {
        return FailureExplainer.run(
                seed,
                List.of(),
                0,
                faults -> commandLine(seed, null) + " --load",
                (time, faults, recorder) -> runLoad(time));
    }

    private VirtualTime runLoad(VirtualTime time) throws FailedRun {
        time.recent().keep(keptEvents);
        LoadSimulation load = new LoadSimulation(time);
        try {
            load.run();
        } catch (SimulationError error) {
            throw new FailedRun(error, load.toString(), time.recent().toString(), () -> null);
        }
        return time;
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }

    private static void runPhases(
            SimulatedCluster cluster,
            Workload<?, ?> workload,
            Nemesis nemesis,
            List<FaultAction> actions) {
        VirtualTime time = cluster.time();
        for (SimulatedMachine machine : cluster.machines()) {
            SeededRandom random = time.random().fork("boot " + machine.node());
            time.after(random.nextLong(2 * SECOND), "boot", machine::boot);
        }
        workload.start();
        nemesis.start(actions);
        time.runFor(CALM_START_NANOS + FAULTS_NANOS);
        progress(cluster, workload, nemesis.leaveMinorityBroken());
        nemesis.healAll();
        recover(cluster, workload, nemesis);
    }

    /**
     * Requires every machine of the majority to serve requests, whatever the state of the others.
     */
    private static void progress(
            SimulatedCluster cluster, Workload<?, ?> workload, List<SimulatedMachine> majority) {
        LivenessProbe<?, ?> probe = LivenessProbe.untilDone(workload, majority);
        require(
                within(cluster, probe::answered, PROGRESS_NANOS),
                () ->
                        "a healthy majority made no progress within "
                                + PROGRESS_NANOS / SECOND
                                + " s: waiting for "
                                + probe.unanswered()
                                + ", status "
                                + status(cluster));
    }

    /**
     * Requires all requests to complete, and every machine to serve new ones and apply the whole
     * log.
     */
    private static void recover(
            SimulatedCluster cluster, Workload<?, ?> workload, Nemesis nemesis) {
        cluster.time().runFor(RECOVERY_NANOS / 4);
        workload.stop();
        require(
                within(
                        cluster,
                        () -> !workload.waits() && allApplied(cluster) && nemesis.areAllBack(),
                        RECOVERY_NANOS * 3 / 4),
                () ->
                        "the cluster did not recover within "
                                + RECOVERY_NANOS / SECOND
                                + " s after all faults were healed: waiting for "
                                + workload.waiting()
                                + ", status "
                                + status(cluster));
        LivenessProbe<?, ?> probe = LivenessProbe.once(workload, cluster.alive());
        require(
                within(cluster, probe::answered, RECOVERY_NANOS / 2),
                () -> "no response to " + probe.unanswered() + ", status " + status(cluster));
        require(
                within(cluster, () -> allApplied(cluster), RECOVERY_NANOS / 2),
                () -> "some replicas have not applied every command, status " + status(cluster));
    }

    static boolean allApplied(SimulatedCluster cluster) {
        List<NodeId> nodes = cluster.aliveWithState().stream().map(SimulatedMachine::node).toList();
        return cluster.safety().allApplied(SimulatedCluster.GROUP, nodes);
    }

    private static boolean within(SimulatedCluster cluster, BooleanSupplier done, long nanos) {
        VirtualTime time = cluster.time();
        long end = time.now() + nanos;
        while (!done.getAsBoolean()) {
            if (time.now() >= end) {
                return false;
            }
            time.runFor(POLL_NANOS);
        }
        return true;
    }

    static <I, O> void check(SimulatedCluster cluster, Workload<I, O> workload) {
        GroupId group = SimulatedCluster.GROUP;
        List<Command> commands = cluster.safety().commands(group);
        checkCounts(commands, workload.commands());
        checkStates(cluster, workload.application(), commands);
        workload.answers().check(commands, workload.application().machine());
        Verdict verdict = workload.application().check(workload.history().operations());
        require(verdict.isLinearizable(), () -> verdict.kind() + ": " + verdict.explanation());
    }

    /** Checks that no acknowledged command is lost and none is applied more often than proposed. */
    private static void checkCounts(
            List<Command> commands, Map<Payload, Workload.ApplyBounds> asked) {
        Map<Payload, Integer> applied = new HashMap<>();
        commands.forEach(command -> applied.merge(command.payload(), 1, Integer::sum));
        for (Map.Entry<Payload, Workload.ApplyBounds> each : asked.entrySet()) {
            int times = applied.getOrDefault(each.getKey(), 0);
            Workload.ApplyBounds tally = each.getValue();
            require(
                    times >= tally.done && times <= tally.maybeDone,
                    () ->
                            "the command "
                                    + Values.show(each.getKey())
                                    + " was acknowledged "
                                    + tally.done
                                    + " times and proposed at most "
                                    + tally.maybeDone
                                    + " times, but was applied "
                                    + times
                                    + " times");
        }
    }

    /** Checks that all replicas agree with a new state machine that applies the same commands. */
    private static void checkStates(
            SimulatedCluster cluster, Application<?, ?> application, List<Command> commands) {
        StateMachine fresh = application.machine();
        for (Command command : commands) {
            Payload answer = fresh.apply(command);
            Payload known =
                    cluster.safety().answer(SimulatedCluster.GROUP, command.position().index());
            require(
                    Objects.equals(answer, known),
                    () ->
                            "a new instance returned a different result for "
                                    + Values.command(command)
                                    + Values.difference("replica", known, "new instance", answer));
        }
        for (Payload question : application.finalQueries()) {
            Payload expected = fresh.query(question);
            for (SimulatedMachine machine : cluster.aliveWithState()) {
                Payload answer = machine.machine().query(question);
                require(
                        answer.equals(expected),
                        () ->
                                "the replicas differ for query "
                                        + Values.show(question)
                                        + Values.difference(
                                                "new instance",
                                                expected,
                                                machine.node().value(),
                                                answer));
            }
        }
        Map<String, StateMachine> replicas = new TreeMap<>();
        cluster.aliveWithState().forEach(each -> replicas.put(each.node().value(), each.machine()));
        application.checkStates(commands, replicas);
    }

    static List<String> status(SimulatedCluster cluster) {
        return cluster.machines().stream()
                .map(
                        m ->
                                m.node()
                                        + (m.isLost() ? " lost " : " ")
                                        + (m.group() == null ? "down" : m.group().status()))
                .toList();
    }

    private static void require(boolean condition, Supplier<String> otherwise) {
        if (!condition) {
            throw new SimulationError(otherwise.get());
        }
    }
}
