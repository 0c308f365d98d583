package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.FailStop;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.runtime.loop.Throwables;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Shuts down a host: first its groups, then its resources one at a time. The steps run on their own
 * loop, so that a caller can time out and learn which is stuck. A stuck step finishes later or ends
 * with the process.
 *
 * <p>No test asserts the limit on the groups that close, and so transfer leadership, at once.
 */
final class HostShutdown {
    private static final Logger LOG = Loggers.of(HostShutdown.class);

    /** Limits the groups that close at once, so that successors keep up with the transfers. */
    private static final int MAX_CONCURRENT_CLOSES = 256;

    private static final int FRAMES = 40;

    private final NodeId node;
    private final Workers workers;
    private final EventLoop loop;
    private final List<Step> steps = new ArrayList<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private volatile List<GroupHandle> groups = List.of();
    private volatile String first = "";

    /** The running step, or null while the groups are closing. */
    private volatile @Nullable String current;

    /** Whether the storage is closed, so that another host may open it. */
    private volatile boolean storageClosed;

    /** Confined to the loop. */
    private boolean stepsStarted;

    private record Step(String name, Action end) implements Runnable {
        @Override
        public void run() {
            try {
                end.run();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Closes a resource and waits until it is closed. */
    interface Action {
        void run() throws IOException;
    }

    HostShutdown(NodeId node, Workers workers, EventLoop loop) {
        this.node = node;
        this.workers = workers;
        this.loop = loop;
    }

    /** Appends a step, named after the loop that it waits for. */
    HostShutdown then(String name, Action end) {
        steps.add(new Step(name, end));
        return this;
    }

    /** Marks the point after which another host may open the storage. */
    HostShutdown thenMarkStorageClosed() {
        return then("close", () -> storageClosed = true);
    }

    /**
     * Closes all groups, leaders first, and then runs the steps.
     *
     * @param coreLoop the first core loop
     * @param timeout the time after which groups are stopped even if requests are pending
     */
    void start(List<GroupHandle> open, CoreLoop coreLoop, Duration timeout, FailStop failStop) {
        groups = open;
        first = coreLoop.name();
        Map<Boolean, List<GroupHandle>> byLead =
                open.stream().collect(Collectors.partitioningBy(HostShutdown::leads));
        Queue<GroupHandle> waiting = new ConcurrentLinkedQueue<>(byLead.get(true));
        waiting.addAll(byLead.get(false));
        long deadlineNanos = coreLoop.clock().nanoTime() + timeout.toNanos();
        EventLoop.Cancellation unusedEnd =
                coreLoop.loop()
                        .at(deadlineNanos, () -> open.forEach(group -> group.lifecycle().stop()));
        CompletableFuture<?>[] stopped =
                open.stream()
                        .map(group -> group.lifecycle().stopped())
                        .toArray(CompletableFuture<?>[]::new);
        CompletableFuture<Void> unusedParts =
                CompletableFuture.allOf(stopped)
                        .thenRunAsync(this::runSteps, loop::execute)
                        .whenComplete(failStop::stageEnded);
        for (int i = 0; i < MAX_CONCURRENT_CLOSES; i++) {
            closeNext(waiting, coreLoop, deadlineNanos);
        }
    }

    /** Runs the steps without waiting for the groups, whose loops have stopped. Idempotent. */
    void skipGroups() {
        loop.execute(this::runSteps);
    }

    private static boolean leads(GroupHandle group) {
        return group.view().roleView().role() == Role.LEADER;
    }

    private static void closeNext(
            Queue<GroupHandle> waiting, CoreLoop coreLoop, long deadlineNanos) {
        GroupHandle next = waiting.poll();
        if (next != null) {
            Duration left = Duration.ofNanos(deadlineNanos - coreLoop.clock().nanoTime());
            CompletableFuture<Void> unusedStop = next.lifecycle().close(left);
            CompletableFuture<Void> unusedNext =
                    next.lifecycle()
                            .handedOver()
                            .thenRunAsync(
                                    () -> closeNext(waiting, coreLoop, deadlineNanos),
                                    coreLoop::post);
        }
    }

    private void runSteps() {
        if (stepsStarted) {
            return;
        }
        stepsStarted = true;
        IOException failure = null;
        for (int i = 0; i < steps.size(); i++) { // no iterator: the heap may be full
            Step step = steps.get(i);
            current = step.name();
            try {
                JvmErrors.retry(step);
            } catch (UncheckedIOException e) {
                failure = e.getCause();
            } catch (Throwable e) {
                Throwables.log(LOG, "Shutdown step {} failed; this is a bug", step.name(), e);
            }
        }
        if (failure == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(failure);
        }
        loop.close();
    }

    /** Returns whether shutdown has finished, successfully or not. */
    boolean isDone() {
        return ended.isDone();
    }

    /** Returns whether the caller runs inside a shutdown step. */
    boolean inLoop() {
        return loop.inLoop();
    }

    /**
     * Waits for shutdown to finish. Several threads may wait.
     *
     * @throws IOException if a step failed or the timeout elapsed
     */
    void await(Duration atMost) throws IOException {
        if (!workers.await(ended, atMost)) {
            throw new IOException(stuck(atMost));
        }
        IOException failure =
                ended.handle((done, cause) -> cause instanceof IOException e ? e : null).join();
        if (failure != null) {
            throw new IOException(failure.getMessage(), failure); // a new exception per caller
        }
    }

    private String stuck(Duration atMost) {
        String what = stuckLoop();
        return "host "
                + node
                + " did not shut down within "
                + atMost
                + ": loop "
                + what
                + " is stuck. Acknowledged writes are durable, and pending requests have failed"
                + " as not done or unknown. "
                + (storageClosed
                        ? "The host's directory is free."
                        : "The host's directory stays locked until that loop resumes or the process exits.")
                + " Stack trace:\n"
                + stackOf(what);
    }

    private String stuckLoop() {
        String step = current;
        if (step != null) {
            return step;
        }
        List<String> stuck =
                groups.stream()
                        .filter(group -> !group.lifecycle().stopped().isDone())
                        .map(group -> group.context().coreLoop().name())
                        .toList();
        // Prefer the first loop, because groups on the other loops need it in order to stop.
        return stuck.isEmpty() ? "close" : stuck.contains(first) ? first : stuck.get(0);
    }

    private String stackOf(String loopName) {
        String thread = Threads.nameOf(loopName, node);
        for (Map.Entry<Thread, StackTraceElement[]> each : Thread.getAllStackTraces().entrySet()) {
            if (each.getKey().getName().equals(thread)) {
                return String.join(
                        "\n",
                        List.of(each.getValue()).stream()
                                .limit(FRAMES)
                                .map(StackTraceElement::toString)
                                .toList());
            }
        }
        return "(there is no thread " + thread + ")";
    }
}
