package dev.lockstep.raft.cli.batch;

import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.console.Progress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs an action on several groups concurrently, and reports the outcomes in the groups' order.
 *
 * <p>It starts with one group and doubles the concurrency with each success, so that a mistake such
 * as a wrong token or a node that is not running affects one group only.
 */
public final class GroupRunner {
    private static final long POLL_MILLIS = 100;
    private static final long PROGRESS_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A command's work on one group. It may run on any thread. */
    public interface Action {
        /** Prints to the given output only, and returns the group's result for JSON. */
        Object run(String group, Output output);
    }

    /** The result of a group, or its failure. */
    record Outcome(String group, @Nullable Object result, @Nullable CommandException failure) {
        /** Wrong credentials fail everywhere, and an unknown outcome needs the operator. */
        boolean stopsCommand() {
            return failure != null
                    && failure.exit != Exit.REFUSED
                    && failure.exit != Exit.UNREACHABLE;
        }
    }

    private record Started(Output output, Future<Outcome> outcome) {}

    private final Output output;
    private final Action action;
    private final int maxConcurrency;

    GroupRunner(Output output, Action action, int maxConcurrency) {
        this.output = output;
        this.action = action;
        this.maxConcurrency = maxConcurrency;
    }

    /**
     * Runs the action. After an outcome that stops the command, only the running groups finish.
     *
     * @param listener receives each outcome on the calling thread
     * @return the groups that were not attempted
     */
    List<String> run(List<String> groups, Consumer<Outcome> listener) {
        if (groups.size() == 1) {
            listener.accept(attempt(groups.get(0), output));
            return List.of();
        }
        ExecutorService pool = Executors.newFixedThreadPool(maxConcurrency);
        try (Progress progress = output.progress("groups")) {
            int started = schedule(groups, listener, pool, progress);
            return groups.subList(started, groups.size());
        } catch (InterruptedException e) {
            throw new CommandException(
                    Exit.UNKNOWN, "interrupted before every group was done; run the command again");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(e.getCause());
        } finally {
            stop(pool);
        }
    }

    private int schedule(
            List<String> groups,
            Consumer<Outcome> listener,
            ExecutorService pool,
            Progress progress)
            throws InterruptedException, ExecutionException {
        CompletionService<Outcome> completions = new ExecutorCompletionService<>(pool);
        Deque<Started> unreported = new ArrayDeque<>();
        long startNanos = System.nanoTime();
        int concurrency = 1;
        int started = 0;
        int finished = 0;
        boolean stopped = false;
        while (true) {
            while (!stopped && started < groups.size() && started - finished < concurrency) {
                String group = groups.get(started++);
                Output own = output.deferred();
                unreported.add(new Started(own, completions.submit(() -> attempt(group, own))));
            }
            if (finished == started) {
                return started;
            }
            Future<Outcome> next = completions.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
            for (; next != null; next = completions.poll()) {
                Outcome outcome = next.get();
                finished++;
                stopped |= outcome.stopsCommand();
                if (outcome.failure() == null) {
                    concurrency = Math.min(2 * concurrency, maxConcurrency);
                }
            }
            while (!unreported.isEmpty() && unreported.element().outcome().isDone()) {
                Started first = unreported.remove();
                progress.erase();
                output.print(first.output());
                listener.accept(first.outcome().get());
            }
            if (System.nanoTime() - startNanos >= PROGRESS_DELAY_NANOS) {
                String oldest =
                        unreported.isEmpty() ? "" : unreported.element().output().latestProgress();
                progress.update(
                        (double) finished / groups.size(),
                        finished
                                + " of "
                                + groups.size()
                                + (oldest.isEmpty() ? "" : "; " + oldest));
            }
        }
    }

    private Outcome attempt(String group, Output own) {
        try {
            return new Outcome(group, action.run(group, own), null);
        } catch (CommandException e) {
            return new Outcome(group, null, e);
        }
    }

    /** Gives interrupted backups a moment to delete their temporary files. */
    private static void stop(ExecutorService pool) {
        pool.shutdownNow();
        try {
            pool.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
