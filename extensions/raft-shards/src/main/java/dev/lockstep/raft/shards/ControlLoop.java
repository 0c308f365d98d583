package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.ManagedGroups;
import dev.lockstep.raft.spi.EventLoop;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a set's rounds on its loop. A round reads only local memory unless there is work, so idle
 * shards stay idle. Each event that can enable a step starts a round. Without one, rounds are an
 * election timeout apart, and a tenth of that while there is work.
 *
 * <p>The rounds, {@code Receiver} and {@code Mover} bound the work of placing shards. {@code
 * ShardsTest} asserts the effect.
 */
final class ControlLoop {
    private static final Logger LOG = LoggerFactory.getLogger(ControlLoop.class);
    private static final int BUSY_ROUNDS_PER_TIMEOUT = 10;

    private final NodeId self;
    private final ManagedGroups managed;
    private final Runnable round;
    private final AtomicBoolean woken = new AtomicBoolean();
    private final AtomicLong events = new AtomicLong();
    private volatile boolean running;
    private EventLoop.@Nullable Cancellation timer;
    private boolean hasWork;
    private boolean isTimed;
    private long timedNanos;

    ControlLoop(NodeId self, ManagedGroups managed, Runnable round) {
        this.self = self;
        this.managed = managed;
        this.round = round;
        timedNanos = managed.clock().nanoTime();
    }

    NodeId self() {
        return self;
    }

    ManagedGroups managed() {
        return managed;
    }

    long nowNanos() {
        return managed.clock().nanoTime();
    }

    long timeoutNanos() {
        return managed.electionTimeout().toNanos();
    }

    void start() {
        running = true;
        wake();
    }

    void stop() {
        running = false;
    }

    /** Runs a task on the loop, unless the host is closing. Thread-safe. */
    void execute(Runnable task) {
        managed.loop()
                .execute(
                        () -> {
                            if (running) {
                                task.run();
                            }
                        });
    }

    /** Runs a round now. Thread-safe. */
    void wake() {
        if (running && woken.compareAndSet(false, true)) {
            execute(this::run);
        }
    }

    /** Counts an event that can enable a step, and runs a round now. Thread-safe. */
    void changed() {
        events.incrementAndGet();
        wake();
    }

    /** Returns the number of calls of {@link #changed}. */
    long events() {
        return events.get();
    }

    /** Is true in at most ten rounds per election timeout, however many events there are. */
    boolean isTimed() {
        return isTimed;
    }

    /** Makes the next round follow quickly. Called during a round. */
    void soon() {
        hasWork = true;
    }

    /** Continues on the loop when a call ends: first with {@code ended}, then by its outcome. */
    <T> void then(
            CompletableFuture<T> call,
            Runnable ended,
            Consumer<T> done,
            Consumer<Throwable> failed) {
        var unused =
                call.whenComplete(
                        (value, error) ->
                                execute(
                                        () -> {
                                            ended.run();
                                            if (error == null) {
                                                done.accept(value);
                                            } else {
                                                failed.accept(
                                                        Objects.requireNonNullElse(
                                                                RaftException.in(error), error));
                                            }
                                        }));
    }

    private void run() {
        woken.set(false);
        if (timer != null) {
            timer.cancel();
        }
        hasWork = false;
        isTimed = nowNanos() - timedNanos >= timeoutNanos() / BUSY_ROUNDS_PER_TIMEOUT;
        timedNanos = isTimed ? nowNanos() : timedNanos;
        try {
            round.run();
        } catch (RuntimeException e) {
            LOG.error("A round of shard placement failed, and will be repeated", e);
        }
        long delayNanos = timeoutNanos() / (hasWork ? BUSY_ROUNDS_PER_TIMEOUT : 1);
        timer = managed.loop().at(nowNanos() + delayNanos, this::wake);
    }
}
