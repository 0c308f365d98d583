package dev.lockstep.raft.testkit.engine;

import dev.lockstep.raft.spi.Workers;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an operating system process, whose event loops pause and die together. A restart
 * creates a new process on the same disk and clock. This class is not thread-safe.
 */
public final class SimulatedProcess implements Workers {
    /**
     * A memory budget for simulated hosts. The default one depends on the heap, so a seed would not
     * repeat in another JVM.
     */
    public static final long MEMORY_BYTES = 1L << 30;

    private final VirtualTime time;
    private final MachineClock clock;
    private final SchedulingDelays delays;
    private final SeededRandom random;
    private final String name;
    private final int number;
    private final List<SimulatedLoop> loops = new ArrayList<>();
    private final List<Runnable> atDeath = new ArrayList<>();
    private boolean alive = true;
    private boolean paused;
    private @Nullable SimulatedLoop running;

    /**
     * Creates a running process.
     *
     * @param name the node's name, used in messages
     * @param number an id that is unique within the simulation
     */
    public SimulatedProcess(
            VirtualTime time,
            MachineClock clock,
            SchedulingDelays delays,
            String name,
            int number) {
        this.time = time;
        this.clock = clock;
        this.delays = delays;
        this.name = name;
        this.number = number;
        this.random = time.random().fork("process " + name + " " + number);
    }

    @Override
    public SimulatedLoop loop(String loopName) {
        SimulatedLoop loop = new SimulatedLoop(this, loopName);
        loops.add(loop);
        return loop;
    }

    @Override
    public boolean canStall() {
        return false;
    }

    /**
     * Runs the simulation until the future completes or the timeout passes. Must not be called from
     * a simulation event.
     */
    @Override
    public boolean await(CompletableFuture<?> done, Duration atMost) {
        return time.runUntil(done::isDone, atMost.toNanos());
    }

    public MachineClock clock() {
        return clock;
    }

    public String name() {
        return name;
    }

    public boolean alive() {
        return alive;
    }

    public boolean paused() {
        return paused;
    }

    /**
     * Kills the process as SIGKILL does; none of its queued tasks run. A {@linkplain
     * VirtualTime#sleep sleeping} task first runs to its end, as if it had been faster.
     */
    public void kill() {
        List.copyOf(loops).forEach(SimulatedLoop::finishSleepingTask);
        if (alive) {
            alive = false;
            atDeath.forEach(Runnable::run);
        }
    }

    /** Registers an action to run when the process dies for any reason. */
    public void atDeath(Runnable action) {
        atDeath.add(action);
    }

    /** Suspends the process as SIGSTOP does: its tasks wait while its clocks advance. */
    public void pause() {
        paused = true;
    }

    /** Resumes a paused process as SIGCONT does. */
    public void resume() {
        if (paused) {
            paused = false;
            loops.forEach(SimulatedLoop::wake);
        }
    }

    /**
     * Runs a task outside the loops, as if on the process's main thread. An exception other than
     * {@link SimulatedCrash} fails the simulation.
     *
     * @return whether the process is still alive
     */
    public boolean run(Runnable task) {
        if (!alive) {
            return false;
        }
        try {
            task.run();
        } catch (SimulatedCrash crash) {
            kill();
        } catch (RuntimeException | Error error) {
            // Errors are expected from a process that was killed in mid-operation.
            if (alive) {
                time.fail(new SimulationError("process " + name, error));
            }
        }
        return alive;
    }

    /** Returns the simulation that this process belongs to. */
    public VirtualTime time() {
        return time;
    }

    /** Returns the process's id, which is unique within the simulation. */
    public int number() {
        return number;
    }

    long handOffNanos() {
        if (delays.stallChance() > 0 && random.chance(delays.stallChance())) {
            return 1 + random.nextLong(delays.maxStallNanos());
        }
        return 1 + random.nextLong(delays.maxHandOffNanos());
    }

    long timerLateNanos() {
        return random.nextLong(delays.maxTimerLateNanos());
    }

    boolean isRunning(SimulatedLoop loop) {
        return running == loop;
    }

    void runIn(SimulatedLoop loop, Runnable task) {
        SimulatedLoop before = running;
        running = loop;
        try {
            run(task);
        } finally {
            running = before;
        }
    }
}
