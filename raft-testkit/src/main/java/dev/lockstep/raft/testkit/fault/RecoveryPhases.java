package dev.lockstep.raft.testkit.fault;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * The two phases after fault injection: first a majority is healed while the other machines stay
 * faulty, then everything is healed.
 *
 * <p>In the first phase, the other machines stay down, isolated, unable to send or to receive,
 * slow, flapping or paused. Each host of the majority must complete a write and a read within 15 s.
 * In the second, all requests must complete, and every surviving host must serve requests without a
 * failure and apply the whole log.
 */
public final class RecoveryPhases {
    private static final long SECOND = 1_000_000_000L;

    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final List<SimulatedMachine> doomed;
    private final MemberChanges members;
    private final FaultTimers timers;
    private boolean allHealed;

    /**
     * @param doomed the machines that may be lost or removed from the group
     */
    public RecoveryPhases(
            SimulatedCluster cluster,
            List<SimulatedMachine> doomed,
            MemberChanges members,
            FaultTimers timers) {
        this.cluster = cluster;
        this.time = cluster.time();
        this.doomed = doomed;
        this.members = members;
        this.timers = timers;
    }

    /**
     * Heals a majority and the links within it, and gives each other machine a lasting fault.
     *
     * @return the healed initial voters
     */
    public List<SimulatedMachine> leaveMinorityBroken() {
        SeededRandom dice = time.random().fork("broken for good");
        List<SimulatedMachine> broken = new ArrayList<>();
        List<SimulatedMachine> others = new ArrayList<>();
        // The majority cannot rely on a machine with possibly undetected corruption, or on one that
        // may not be a member.
        cluster.machines()
                .forEach(
                        machine -> {
                            boolean out = machine.isCorrupt();
                            out |= members.begun() && doomed.contains(machine);
                            (out ? broken : others).add(machine);
                        });
        List<SimulatedMachine> whole = List.copyOf(others);
        breakMinority(broken, others, dice);
        if (!canElect(others)) {
            broken.removeAll(whole);
            others.clear();
            others.addAll(whole);
            others.removeIf(machine -> machine.isWitness() && broken.add(machine));
            breakMinority(broken, others, dice);
        }
        heal(others);
        boolean withWitness = others.stream().anyMatch(SimulatedMachine::isWitness);
        broken.forEach(machine -> injectLastingFault(machine, withWitness, dice));
        others.removeIf(machine -> !cluster.isInitialVoter(machine)); // may not be a member
        return others;
    }

    private void breakMinority(
            List<SimulatedMachine> broken, List<SimulatedMachine> others, SeededRandom dice) {
        while (broken.size() < (cluster.initialVoters().size() - 1) / 2) {
            broken.add(others.remove(dice.nextInt(others.size())));
        }
    }

    /**
     * Returns whether this majority can make progress alone. If it includes a witness, one of its
     * full replicas must hold every entry that the witness does, and the group must not currently
     * depend on the witness for commits.
     */
    private boolean canElect(List<SimulatedMachine> majority) {
        List<NodeId> full = new ArrayList<>();
        List<NodeId> witnesses = new ArrayList<>();
        majority.forEach(machine -> (machine.isWitness() ? witnesses : full).add(machine.node()));
        return witnesses.isEmpty()
                || cluster.machines().stream().noneMatch(SimulatedMachine::runsOnWitness)
                        && cluster.safety().isCovered(SimulatedCluster.GROUP, witnesses, full);
    }

    private void injectLastingFault(
            SimulatedMachine machine, boolean othersNeedWitness, SeededRandom dice) {
        // A machine that can still send could win over the witness that the others need.
        String how =
                othersNeedWitness
                        ? dice.pick(List.of("down", "cut off", "mute", "paused"))
                        : dice.pick(
                                List.of(
                                        "down",
                                        "cut off",
                                        "deaf",
                                        "mute",
                                        "slow",
                                        "flapping",
                                        "paused"));
        if (othersNeedWitness) {
            time.sometimes().hit("for good: the witness is needed");
        }
        time.sometimes().hit("for good: " + how);
        time.recent().note(() -> machine.node() + " is " + how + " from now on");
        machine.boot();
        SimulatedProcess process = machine.process();
        for (NodeId other : cluster.nodes()) {
            if (other.equals(machine.node())) {
                continue;
            }
            if (how.equals("cut off") || how.equals("deaf")) {
                cluster.network().cut(other, machine.node());
            }
            if (how.equals("cut off") || how.equals("mute")) {
                cluster.network().cut(machine.node(), other);
            }
            if (how.equals("slow")) {
                // A read through a leader on such links takes four of these delays, and a follower
                // retries after half an election timeout.
                long most = cluster.options().electionTimeout().toNanos() / 10;
                cluster.network().slow(other, machine.node(), dice.nextLong(most));
                cluster.network().slow(machine.node(), other, dice.nextLong(most));
            }
        }
        if (how.equals("down")) {
            machine.kill();
            machine.hold(true);
        } else if (how.equals("flapping")) {
            flap(machine, 1 + dice.nextLong(SECOND));
        } else if (how.equals("paused") && process != null) {
            process.pause();
        }
    }

    private void flap(SimulatedMachine machine, long everyNanos) {
        time.after(
                everyNanos,
                "flap",
                () -> {
                    if (!allHealed) {
                        for (NodeId other : cluster.nodes()) {
                            if (!other.equals(machine.node())) {
                                cluster.network()
                                        .disconnect(machine.node(), other, "flapping link");
                            }
                        }
                        flap(machine, everyNanos);
                    }
                });
    }

    /** Clears all faults and starts the machines that are down. */
    public void healAll() {
        allHealed = true;
        // A leader with a slow disk transfers leadership, which would leave outcomes unknown.
        cluster.machines().forEach(machine -> machine.disk().faults().setLatency(DiskLatency.FAST));
        members.bringBack();
        heal(cluster.machines());
    }

    private void heal(List<SimulatedMachine> machines) {
        timers.cancelAll();
        cluster.network().mendAll();
        cluster.network().setFaults(NetworkFaults.NONE);
        for (SimulatedMachine machine : machines) {
            machine.disk().faults().clear();
            machine.disk().setCapacity(Long.MAX_VALUE);
            machine.disk().setReadOnly(false);
            machine.hold(false);
            machine.recordedFault().clearAtEveryBoot();
            SimulatedProcess process = machine.process();
            if (process != null) {
                process.resume();
            }
            if (machine.isStopped() || machine.isFlipped()) {
                machine.losePower();
            }
            machine.boot();
        }
    }
}
