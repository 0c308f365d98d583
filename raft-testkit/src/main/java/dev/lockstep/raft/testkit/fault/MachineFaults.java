package dev.lockstep.raft.testkit.fault;

import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.host.SimulatedMachine;
import dev.lockstep.raft.testkit.sim.SeededRandom;

/** Injects process and disk faults. */
public final class MachineFaults {
    private static final long SECOND = 1_000_000_000L;
    private static final long MAX_OPERATIONS_TO_CRASH = 200;
    private static final int MAX_FREE_BYTES = 32 << 10;

    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final FaultTimers timers;

    public MachineFaults(SimulatedCluster cluster, FaultTimers timers) {
        this.cluster = cluster;
        this.time = cluster.time();
        this.timers = timers;
    }

    public void end(SimulatedMachine machine, Runnable how, long downNanos) {
        how.run();
        timers.schedule(downNanos, "boot", machine::boot);
    }

    public void blackout(SeededRandom dice, long lasts) {
        for (SimulatedMachine machine : cluster.machines()) {
            end(machine, machine::losePower, dice.nextLong(lasts));
        }
    }

    public void pause(SimulatedMachine machine, long lasts) {
        SimulatedProcess process = machine.process();
        if (process != null && process.alive()) {
            process.pause();
            timers.schedule(
                    lasts,
                    "resume",
                    () -> {
                        time.recent().note(() -> machine.node() + " resumes");
                        process.resume();
                    });
        }
    }

    public void crashInIo(SimulatedMachine machine, SeededRandom dice, long lasts) {
        boolean power = dice.nextBoolean();
        long operations = 1 + dice.nextLong(MAX_OPERATIONS_TO_CRASH);
        machine.disk()
                .faults()
                .crashAfter(
                        operations,
                        () -> {
                            time.sometimes().hit("crash in the middle of I/O");
                            end(machine, power ? machine::losePower : machine::kill, lasts);
                        });
    }

    /**
     * Reboots machines whose replica has halted. This continues for the whole run, because I/O
     * issued before a disk was healed may still fail.
     */
    public void watchStopped() {
        time.after(
                SECOND / 2,
                "operator",
                () -> {
                    for (SimulatedMachine machine : cluster.machines()) {
                        if (machine.isStopped() && machine.isUp()) {
                            machine.losePower();
                            time.after(SECOND, "boot", machine::boot);
                        }
                    }
                    watchStopped();
                });
    }

    public void fill(SimulatedMachine machine, SeededRandom dice, long lasts) {
        machine.disk().setCapacity(machine.disk().usedBytes() + dice.nextInt(MAX_FREE_BYTES));
        timers.schedule(lasts, "room", () -> machine.disk().setCapacity(Long.MAX_VALUE));
    }

    public void writeProtect(SimulatedMachine machine, long lasts) {
        machine.disk().setReadOnly(true);
        timers.schedule(lasts, "writable", () -> machine.disk().setReadOnly(false));
    }

    public void wipe(SimulatedMachine machine, long lasts) {
        machine.markCorrupt();
        end(machine, machine::kill, lasts);
        machine.wipe();
        cluster.safety().wiped(machine.node());
    }
}
