package dev.lockstep.raft.testkit.upgrade;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.diagnosis.Values;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Upgrades the hosts of a simulated cluster one at a time under load, and rolls them back. */
final class RollingDeploy {
    /** A later sample can undo an earlier one, so states are compared this often in a round. */
    private static final int COMPARISONS_PER_ROUND = 16;

    /** A deadline beyond this stands for "never". */
    private static final Duration MAX_SKIP = Duration.ofDays(3650);

    private final RaftCluster cluster;
    private final Release previous;
    private final Release next;
    private final List<Payload> commands;
    private final Baseline baseline;
    private final ReplicatedGroup<StateMachine> group;
    private final Map<String, DeployedMachine> running = new TreeMap<>();

    /** The samples that the previous release refuses. Once committed, one would end rollback. */
    private final Set<Payload> newCommands = new HashSet<>();

    private final List<DeployedMachine> created = new ArrayList<>();
    private Release starting;
    private @Nullable DeployedMachine stopped;
    private String step = "before the upgrade";
    private long acknowledgedIndex;
    private int proposals;

    RollingDeploy(
            RaftCluster cluster,
            Release previous,
            Release next,
            List<Payload> commands,
            Baseline baseline) {
        this.cluster = cluster;
        this.previous = previous;
        this.next = next;
        this.commands = commands;
        this.baseline = baseline;
        this.starting = previous;
        this.group = cluster.open("upgrade", this::create);
        cluster.nodes().forEach(node -> running.put(node, created.remove(0)));
    }

    private StateMachine create() {
        DeployedMachine machine = new DeployedMachine(starting, baseline);
        if (stopped != null) {
            machine.takeOver(stopped);
            stopped.replica().close();
            stopped = null;
        }
        created.add(machine);
        return machine.forHost();
    }

    /** Throws an {@link AssertionError} that names the step at the first failure. */
    void run() {
        try {
            cluster.nodes().forEach(this::awaitReady);
            findNewCommands();
            for (Release release : List.of(next, previous)) {
                cluster.nodes().forEach(node -> replace(node, release));
            }
        } catch (AssertionError e) {
            throw new AssertionError(
                    step + ": " + e.getMessage(), e.getCause() == null ? e : e.getCause());
        }
    }

    /** Returns the samples that were never applied, because the previous release refuses them. */
    Set<Payload> newCommands() {
        return newCommands;
    }

    private void findNewCommands() {
        NotDone refusal = null;
        for (Payload command : commands) {
            refusal = propose(group.leader(), command);
            if (refusal != null) {
                newCommands.add(command);
            }
        }
        if (acknowledgedIndex == 0) {
            throw new AssertionError(
                    previous
                            + " refused every sample, so nothing would be checked. Add commands that it accepts: "
                            + refusal);
        }
        compare();
    }

    private void replace(String node, Release release) {
        step = (release.isNext() ? "upgrading " : "rolling back ") + node;
        // The first host replays the other release's log, and the others restore its snapshots.
        if (!node.equals(cluster.nodes().get(0))) {
            await(node + " takes a snapshot", group.on(node).snapshot());
        }
        cluster.stop(node);
        stopped = running.remove(node);
        runCommands(false);

        starting = release;
        cluster.start(node);
        running.put(node, created.remove(0));
        awaitReady(node);
        compare();

        if (!group.leader().equals(node)) { // so that each release leads the other
            await(
                    node + " becomes the leader",
                    group.onLeader().transferLeadership(NodeId.of(node)));
        }
        runCommands(true);
        if (runs(previous)) {
            skipToDeadline(node);
        }
    }

    private boolean runs(Release release) {
        return running.values().stream().anyMatch(machine -> machine.release().equals(release));
    }

    /** Proposes the samples through the running hosts in turn. */
    private void runCommands(boolean allRun) {
        List<String> nodes = List.copyOf(running.keySet());
        int stride = 1 + commands.size() / COMPARISONS_PER_ROUND;
        for (int i = 0; i < commands.size(); i++) {
            Payload command = commands.get(i);
            if (!newCommands.contains(command)) {
                proposeKnown(nodes.get(proposals++ % nodes.size()), command);
            } else if (allRun && runs(previous)) {
                for (String node : nodes) { // each host must hold it back
                    NotDone unusedRefusal = propose(node, command);
                }
            }
            if ((allRun && i % stride == 0) || i == commands.size() - 1) {
                compare();
            }
        }
    }

    private void proposeKnown(String node, Payload command) {
        NotDone refusal = propose(node, command);
        // The next release may validate more strictly, but it must decode what was ever accepted.
        if (refusal != null && !Objects.requireNonNull(running.get(node)).release().isNext()) {
            throw new AssertionError(
                    node
                            + " runs "
                            + previous
                            + ", and now refuses the command "
                            + Values.show(command)
                            + ": "
                            + refusal.getMessage(),
                    refusal);
        }
    }

    /** Returns the refusal, if there is one. */
    private @Nullable NotDone propose(String node, Payload command) {
        CompletableFuture<Stamped> call = group.on(node).proposeStamped(command);
        String what = node + " completes the command " + Values.show(command);
        waitUntil(what, call::isDone);
        try {
            acknowledgedIndex = Math.max(acknowledgedIndex, call.join().index());
        } catch (CompletionException e) {
            if (e.getCause() instanceof NotDone refusal
                    && refusal.reason() == NotDone.Reason.REFUSED) {
                return refusal;
            }
            if (!(e.getCause() instanceof OutcomeUnknown)) { // the log decides that outcome
                throw failed(what, e);
            }
        }
        return null;
    }

    /** Lets the leader's next timer run. */
    private void skipToDeadline(String node) {
        ScheduledCommand<Payload> due =
                Replica.call(
                        "the timer of " + node,
                        Objects.requireNonNull(running.get(node))::nextScheduledPayload);
        long nowMillis = group.on(node).logTimeMillis();
        if (due != null && due.dueMillis() < nowMillis + MAX_SKIP.toMillis()) {
            cluster.skip(
                    Duration.ofMillis(Math.max(due.dueMillis(), nowMillis) - nowMillis)
                            .plusSeconds(1));
            compare();
        }
    }

    private void awaitReady(String node) {
        CompletableFuture<Long> ready = group.on(node).awaitReady();
        waitUntil(node + " becomes ready", () -> ready.isDone() || difference(node) != null);
        HostFinding difference = difference(node);
        if (!ready.isDone() && difference != null) {
            running.forEach(baseline::compare); // tells more than two hashes
            throw new AssertionError(difference.message());
        }
        await(node + " becomes ready", ready);
        waitUntil(node + " reports that it is ready", () -> cluster.host(node).health().isReady());
    }

    private @Nullable HostFinding difference(String node) {
        return cluster.host(node).findings().stream()
                .filter(finding -> "STATES_DIFFER".equals(finding.code()))
                .findAny()
                .orElse(null);
    }

    private void compare() {
        waitUntil(
                "every replica has applied the acknowledged commands",
                () ->
                        running.values().stream()
                                .allMatch(machine -> machine.lastIndex() >= acknowledgedIndex));
        running.forEach(baseline::compare);
    }

    private void await(String what, CompletableFuture<?> call) {
        waitUntil(what, call::isDone);
        try {
            call.join();
        } catch (CompletionException e) {
            throw failed(what, e);
        }
    }

    private static AssertionError failed(String what, CompletionException e) {
        return new AssertionError(
                "expected that " + what + ", but the call failed: " + e.getCause(), e.getCause());
    }

    private void waitUntil(String what, BooleanSupplier done) {
        cluster.waitUntil(
                what, () -> baseline.failure() != null || halted() != null || done.getAsBoolean());
        AssertionError failure = baseline.failure();
        if (failure != null) {
            throw failure;
        }
        String node = halted();
        if (node != null) {
            Fault fault = Objects.requireNonNull(group.on(node).status().fault());
            if (fault.code() == Fault.Code.STATE_DIVERGED) {
                running.forEach(baseline::compare); // tells more than two hashes
            }
            throw new AssertionError(
                    Objects.requireNonNull(running.get(node)).release()
                            + " halted on "
                            + node
                            + ": "
                            + fault);
        }
    }

    private @Nullable String halted() {
        for (String node : running.keySet()) {
            GroupStatus status = group.on(node).status();
            if (status.role() == Role.HALTED && status.fault() != null) {
                return node;
            }
        }
        return null;
    }
}
