package dev.lockstep.raft.harness;

import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.nemesis.Schedule;
import dev.lockstep.raft.harness.workload.Load;
import dev.lockstep.raft.testkit.check.Operation.Outcome;
import dev.lockstep.raft.testkit.report.RunReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records faults and leaders for the report, and prints progress while the load runs. */
final class RunMonitor implements Schedule.Listener, AutoCloseable {
    private static final long POLL_MILLIS = 250;
    private static final long STATUS_SECONDS = 10;

    private final Load clients;
    private final RunReport report;
    private final Consumer<String> progress;
    private final long originNanos;
    private final ScheduledExecutorService threads;
    private final List<Future<?>> tasks = new ArrayList<>();
    private final Map<String, Long> leaderTerms = new HashMap<>();
    private @Nullable String leader;
    private long faultStartNanos;

    /** Starts monitoring. No one else may use the report until this is closed. */
    RunMonitor(
            Cluster cluster,
            Load clients,
            RunReport report,
            Consumer<String> progress,
            long originNanos) {
        this.clients = clients;
        this.report = report;
        this.progress = progress;
        this.originNanos = originNanos;
        // With a thread per node, a paused node cannot delay news of its successor.
        threads = Executors.newScheduledThreadPool(cluster.nodes().size() + 1, RunMonitor::daemon);
        for (String node : cluster.nodes()) {
            tasks.add(
                    threads.scheduleWithFixedDelay(
                            () -> observe(node, cluster.leaderTerm(node)),
                            0,
                            POLL_MILLIS,
                            TimeUnit.MILLISECONDS));
        }
        tasks.add(
                threads.scheduleWithFixedDelay(
                        this::printStatus, STATUS_SECONDS, STATUS_SECONDS, TimeUnit.SECONDS));
    }

    @Override
    public synchronized void started(String nemesis) {
        faultStartNanos = elapsedNanos();
        clients.setFaulty(true);
        print(nemesis + " begins");
    }

    @Override
    public void recovered() {
        clients.setFaulty(false);
    }

    @Override
    public synchronized void ended(String nemesis, String description) {
        report.fault(nemesis, description, faultStartNanos, elapsedNanos());
        print(nemesis + " ends: " + description);
    }

    /** Throws if monitoring stopped early, as when the application's leader query has a bug. */
    void checkAlive() throws InterruptedException {
        for (Future<?> task : tasks) {
            try {
                if (task.isDone()) {
                    task.get();
                }
            } catch (ExecutionException e) {
                throw new IllegalStateException("monitoring failed: " + e.getCause(), e);
            }
        }
    }

    private synchronized void observe(String node, OptionalLong term) {
        term.ifPresentOrElse(value -> leaderTerms.put(node, value), () -> leaderTerms.remove(node));
        String newest =
                leaderTerms.entrySet().stream()
                        .max(Map.Entry.comparingByValue())
                        .map(Map.Entry::getKey)
                        .orElse(null);
        if (!threads.isShutdown() && !Objects.equals(newest, leader)) {
            leader = newest;
            report.leader(elapsedNanos(), newest);
        }
    }

    private synchronized void printStatus() {
        if (!threads.isShutdown()) {
            print(
                    String.format(
                            Locale.ROOT,
                            "%,d ok, %,d failed, %,d unknown; %s",
                            clients.count(Outcome.OK),
                            clients.count(Outcome.FAILED),
                            clients.count(Outcome.UNKNOWN),
                            leader == null ? "no leader" : "leader " + leader));
        }
    }

    private void print(String text) {
        Duration elapsed = Duration.ofNanos(elapsedNanos());
        progress.accept(
                String.format(
                        Locale.ROOT,
                        "[%02d:%02d] %s",
                        elapsed.toMinutes(),
                        elapsed.toSecondsPart(),
                        text));
    }

    private long elapsedNanos() {
        return System.nanoTime() - originNanos;
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "harness-monitor");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public synchronized void close() {
        threads.shutdownNow();
    }
}
