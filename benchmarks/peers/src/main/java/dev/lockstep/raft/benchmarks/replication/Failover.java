package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.process.ChildJvm;
import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.report.Metric;
import dev.lockstep.raft.benchmarks.replication.report.Report;
import dev.lockstep.raft.benchmarks.replication.report.Sample;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Measures the time from a SIGKILL of the leader under load to the next leader's first commit.
 *
 * <p>The killed node restarts and catches up before the next kill. Aeron cannot restart at once, so
 * it gets a new cluster.
 */
record Failover(Launcher launcher, Report report, Duration warmUp) {
    private static final Cell CELL = new Cell(Suite.FAILOVER, Load.writes(16));

    /** Records one sample per kill. After a failure, the remaining kills use a new cluster. */
    void run(Product product, int round, int kills) throws InterruptedException {
        // Aeron refuses to restart until its mark files are 10 s old.
        boolean restarts = !product.equals(Product.AERON);
        int remaining = kills;
        while (remaining > 0) {
            try (Cluster cluster = new Cluster()) {
                Cluster.run(cluster.start(launcher, product, CELL.topology()), CELL.load(), warmUp);
                while (true) {
                    cluster.awaitConvergence();
                    ChildJvm leader = cluster.awaitLeader();
                    double millis = (double) kill(leader, cluster);
                    add(product, Sample.measured(round, Map.of(Metric.DOWNTIME, millis)));
                    remaining--;
                    if (remaining == 0 || !restarts) {
                        break;
                    }
                    cluster.restart(leader);
                }
            } catch (IOException e) {
                add(product, Sample.failed(round, e));
                remaining--;
            }
        }
    }

    private void add(Product product, Sample sample) {
        report.add(CELL.scenario(), product.toString(), sample);
    }

    private static long kill(ChildJvm leader, Cluster cluster)
            throws IOException, InterruptedException {
        List<ChildJvm> followers = new ArrayList<>(cluster.nodes());
        followers.remove(leader);
        for (ChildJvm follower : followers) {
            Cluster.ask(follower, Worker.Action.START_PROBE, Boolean.class);
        }
        leader.send(
                new Worker.Request(
                        Worker.Action.RUN,
                        CELL.load(),
                        TimeUnit.MINUTES.toMillis(1),
                        Long.MAX_VALUE));
        // Random, so that kills do not line up with heartbeats.
        Thread.sleep(ThreadLocalRandom.current().nextLong(300, 500));
        leader.checkAlive();
        List<ProcessHandle> processes = leader.processes();
        long killedMillis = System.currentTimeMillis();
        processes.forEach(ProcessHandle::destroyForcibly);
        long committedMillis = awaitCommit(followers);
        if (committedMillis < killedMillis) {
            throw new IOException("the leader changed before the kill");
        }
        return committedMillis - killedMillis;
    }

    /** Returns the wall-clock time at which the probe of one of the nodes first committed. */
    static long awaitCommit(List<ChildJvm> nodes) throws IOException, InterruptedException {
        long deadlineNanos = Cluster.deadlineNanos();
        while (true) {
            Cluster.pause(deadlineNanos, "no new leader has committed a write");
            for (ChildJvm node : nodes) {
                long millis = Cluster.ask(node, Worker.Action.PROBE_RESULT, Long.class);
                if (millis != 0) {
                    return millis;
                }
            }
        }
    }
}
