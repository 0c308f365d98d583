package dev.lockstep.raft.coordination.simulation;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/** A client process with its own clock, its own {@link Coordination} and a link to the cluster. */
public final class SimulatedClient {
    final SimulatedProcess process;
    final ClientLink link;
    final List<SimulatedThread> threads = new ArrayList<>();
    private final CoordinationSimulation simulation;
    private final Coordination coordination;

    SimulatedClient(
            CoordinationSimulation simulation,
            SimulatedProcess process,
            Coordination.Builder builder) {
        this.simulation = simulation;
        this.process = process;
        link = new ClientLink(simulation, process);
        coordination =
                builder.clock(process.clock())
                        .workers(new SuspendingWorkers(process))
                        .connect(link.group());
    }

    public Coordination coordination() {
        return coordination;
    }

    /** Starts a thread that may call blocking methods. It runs when time advances. */
    public SimulatedThread spawn(SimulatedThread.Body body) {
        SimulatedThread thread = new SimulatedThread(process, body);
        threads.add(thread);
        thread.start();
        thread.wake();
        return thread;
    }

    /** Advances time until a blocking call has returned. For the test's own thread. */
    public <T> T call(Callable<T> body) {
        AtomicReference<T> result = new AtomicReference<>();
        simulation.await("a call returns", spawn(() -> result.set(body.call()))::isDone);
        return result.get();
    }

    /** Blocks a spawned thread until any future completes. */
    public <T> T join(CompletableFuture<T> future) {
        SimulatedThread.current().await(future, () -> false);
        return future.join();
    }

    /** Refuses the matching commands of sessions, as an authorizer would. */
    public void refuse(Predicate<Payload> commands) {
        link.refused = commands;
    }

    /** Stops the process while time advances. For the test's own thread. */
    public void pauseFor(Duration duration) {
        process.pause();
        simulation.pass(duration);
        process.resume();
    }

    /** Blocks a spawned thread. */
    public void sleep(Duration duration) {
        SimulatedThread thread = SimulatedThread.current();
        thread.suspendUntil(thread.timer(duration.toNanos())::isDone);
    }

    private record SuspendingWorkers(SimulatedProcess process) implements Workers {
        @Override
        public EventLoop loop(String name) {
            return process.loop(name);
        }

        @Override
        public boolean canStall() {
            return false;
        }

        @Override
        public boolean await(CompletableFuture<?> future, Duration timeout) {
            SimulatedThread thread = SimulatedThread.current();
            CompletableFuture<Void> due = thread.timer(timeout.toNanos());
            thread.await(future, () -> due.isDone() || thread.isInterrupted());
            return future.isDone();
        }
    }
}
