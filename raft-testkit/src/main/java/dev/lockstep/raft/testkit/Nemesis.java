package dev.lockstep.raft.testkit;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.fault.FaultTimers;
import dev.lockstep.raft.testkit.fault.LinkFaults;
import dev.lockstep.raft.testkit.fault.MachineFaults;
import dev.lockstep.raft.testkit.fault.MemberChanges;
import dev.lockstep.raft.testkit.fault.RecoveryPhases;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import dev.lockstep.raft.testkit.workload.Workload;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Injects each {@link FaultAction} at its scheduled time, until {@link RecoveryPhases} takes over.
 */
final class Nemesis {
    private static final long MAX_JUMP_MILLIS = 3_600_000;

    private final SimulatedCluster cluster;
    private final Workload<?, ?> workload;
    private final int maxFloodCommands;
    private final VirtualTime time;
    private final List<SimulatedMachine> doomed;
    private final MemberChanges members;
    private final Map<FaultKind, Integer> counts = new EnumMap<>(FaultKind.class);
    private final FaultTimers timers;
    private final LinkFaults links;
    private final MachineFaults machines;
    private final RecoveryPhases lasting;
    private @Nullable FaultLog log;

    Nemesis(SimulatedCluster cluster, Workload<?, ?> workload, Traffic traffic) {
        this.maxFloodCommands = traffic.floodCommands();
        this.cluster = cluster;
        this.workload = workload;
        this.time = cluster.time();
        this.doomed = minority(cluster, time.random().fork("doomed"));
        this.timers = new FaultTimers(time);
        this.members = new MemberChanges(cluster, doomed, timers);
        this.links = new LinkFaults(cluster, timers);
        this.machines = new MachineFaults(cluster, timers);
        this.lasting = new RecoveryPhases(cluster, doomed, members, timers);
    }

    /** Picks the largest set of machines that the group can afford to lose. */
    private static List<SimulatedMachine> minority(SimulatedCluster cluster, SeededRandom dice) {
        List<SimulatedMachine> left = new ArrayList<>(cluster.machines());
        List<SimulatedMachine> taken = new ArrayList<>();
        // The witness is always in the set: while commits depend on it, acknowledged data may be on
        // one disk fewer than a majority.
        left.removeIf(machine -> machine.isWitness() && taken.add(machine));
        while (taken.size() < (cluster.machines().size() - 1) / 2) {
            taken.add(left.remove(dice.nextInt(left.size())));
        }
        return taken;
    }

    void start(List<FaultAction> actions) {
        for (FaultAction action : actions) {
            time.at(action.atNanos(), "nemesis", -1, () -> perform(action));
        }
        machines.watchStopped();
        members.watch();
    }

    void logTo(FaultLog faultLog) {
        log = faultLog;
    }

    /** Returns how often each fault was injected. */
    Map<FaultKind, Integer> counts() {
        return counts;
    }

    private void perform(FaultAction action) {
        if (timers.isCancelled()) {
            return;
        }
        SimulatedMachine machine = victim(action);
        if (machine == null) {
            return;
        }
        time.recent().note(() -> "fault: " + action + " on " + machine.node());
        counts.merge(action.kind(), 1, Integer::sum);
        if (log != null) {
            log.injected(action, machine.node());
        }
        SeededRandom dice = new SeededRandom(action.dice());
        long lasts = action.lastsNanos();
        NodeId node = machine.node();
        switch (action.kind()) {
            case KILL -> machines.end(machine, machine::kill, lasts);
            case POWER_LOSS -> machines.end(machine, machine::losePower, lasts);
            case BLACKOUT -> machines.blackout(dice, lasts);
            case CRASH_IN_IO -> machines.crashInIo(machine, dice, lasts);
            case FAILED_SYNC -> machine.disk().faults().failNextSync();
            case FAILED_READ -> machine.disk().faults().failNextRead();
            case HUNG_DISK -> machine.disk().faults().hang(lasts);
            case PAUSE -> machines.pause(machine, lasts);
            case PARTITION -> links.partition(dice, lasts);
            case PARTIAL_PARTITION -> links.cutBoth(node, other(machine, dice), lasts);
            case ONE_WAY_CUT -> links.cutOneWay(node, dice, lasts);
            case CLOG -> links.clog(node, dice, lasts);
            case SLOW_LINK -> links.slow(node, dice, lasts);
            case DISCONNECT ->
                    cluster.network().disconnect(node, other(machine, dice), "injected fault");
            case CLOCK_JUMP ->
                    machine.clock().jumpWall(dice.nextLong(-MAX_JUMP_MILLIS, MAX_JUMP_MILLIS));
            case FLOOD -> flood(machine, dice);
            case DIVERGENCE -> diverge(machine, dice, lasts);
            case TRANSFER -> transfer(machine, dice);
            case MEMBER_CHANGE -> members.change(dice);
            case SPARE_HOST -> members.hosts().changeSpare(dice);
            case REBUILT_HOST -> members.hosts().rebuild(dice);
            case FULL_DISK -> {
                machines.fill(machine, dice, lasts);
                if (dice.chance(0.5)) { // otherwise unnoticed timers the current segment fills
                    timers.schedule(0, "flood", () -> flood(machine, dice));
                }
            }
            case READ_ONLY_DISK -> machines.writeProtect(machine, lasts);
            case FLIPPED_BIT -> machine.flip(dice.nextLong() | 1);
            case BIT_ROT -> {
                machine.markCorrupt();
                machine.disk().rotAnywhere(dice);
            }
            case MISPLACED_WRITE -> {
                machine.markCorrupt();
                machine.disk().misplaceAnywhere(dice);
            }
            case WIPED_DISK -> machines.wipe(machine, lasts);
        }
    }

    private @Nullable SimulatedMachine victim(FaultAction action) {
        if (action.kind().corruptsStorage()) {
            // Wiping a node during bootstrap would keep the others from completing it.
            boolean bootstrapped =
                    cluster.machines().stream().allMatch(SimulatedMachine::isBootstrapped);
            return bootstrapped && !doomed.isEmpty()
                    ? doomed.get(action.victim() % doomed.size())
                    : null;
        }
        SimulatedMachine leader = action.leader() ? cluster.leader() : null;
        List<SimulatedMachine> all = cluster.machines();
        return leader != null ? leader : all.get(action.victim() % all.size());
    }

    private NodeId other(SimulatedMachine machine, SeededRandom dice) {
        List<NodeId> others = new ArrayList<>(cluster.nodes());
        others.remove(machine.node());
        return others.isEmpty() ? machine.node() : dice.pick(others);
    }

    private void transfer(SimulatedMachine machine, SeededRandom dice) {
        RaftGroup group = machine.group();
        SimulatedProcess process = machine.process();
        if (machine.isResponsive() && group != null && process != null) {
            NodeId target = dice.nextBoolean() ? null : other(machine, dice);
            process.run(
                    () -> {
                        var unused =
                                group.transferLeadership(target)
                                        .whenComplete((next, error) -> transferEnded(error));
                    });
        }
    }

    private void transferEnded(@Nullable Throwable error) {
        time.sometimes()
                .hit(error == null ? "leadership transferred" : "transfer refused or aborted");
    }

    private void flood(SimulatedMachine machine, SeededRandom dice) {
        workload.flood(machine, 1 + dice.nextInt(maxFloodCommands));
    }

    /**
     * Creates long conflicting log suffixes: a leader accepts many entries that it cannot
     * replicate, its successors may do the same, and then all reconnect.
     */
    private void diverge(SimulatedMachine first, SeededRandom dice, long lasts) {
        flood(first, dice);
        links.isolate(first.node(), lasts);
        flood(first, dice);
        long wait = 2 * cluster.options().electionTimeout().toNanos();
        for (int i = 0; i < dice.nextInt(3); i++) {
            boolean cuts = dice.nextBoolean();
            timers.schedule(
                    dice.nextLong(wait, 3 * wait),
                    "divergence",
                    () -> {
                        for (SimulatedMachine machine : cluster.machines()) {
                            if (machine.leads()) {
                                flood(machine, dice);
                                if (cuts) {
                                    links.isolate(machine.node(), lasts);
                                    flood(machine, dice);
                                }
                            }
                        }
                    });
        }
    }

    /** See {@link RecoveryPhases#leaveMinorityBroken}. */
    List<SimulatedMachine> leaveMinorityBroken() {
        if (log != null) {
            log.minorityBroken();
        }
        return lasting.leaveMinorityBroken();
    }

    /** Returns whether every machine that is not lost is a voter again. */
    boolean areAllBack() {
        return members.areAllBack();
    }

    void healAll() {
        if (log != null) {
            log.allHealed();
        }
        lasting.healAll();
    }
}
