package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.crash.NoNetwork;
import com.example.inventory.JobQueue.Cancel;
import com.example.inventory.JobQueue.Event;
import com.example.inventory.JobQueue.Job;
import com.example.inventory.JobQueue.JobKey;
import com.example.inventory.JobQueue.ListJobs;
import com.example.inventory.JobQueue.ListOutbox;
import com.example.inventory.JobQueue.Submit;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Main;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobQueueTest {
    @TempDir Path root;

    /** An outside system that ignores an ID that it has seen. */
    private final Map<String, String> received = new LinkedHashMap<>();

    private void receive(String id, Job job) {
        received.putIfAbsent(id, job.key().name());
    }

    private static void submit(RaftGroup group, String tenant, String name, int delaySeconds) {
        var submit = new Submit(new JobKey(tenant, name), "task", delaySeconds);
        group.typed(JobQueue.CODECS).propose(submit).join();
    }

    private static List<JobKey> page(RaftGroup group, String tenant, JobKey after) {
        var page = group.typed(JobQueue.CODECS).query(new ListJobs(tenant, after)).join();
        return page.jobs().stream().map(Job::key).toList();
    }

    private static List<Event> outbox(RaftGroup group) {
        return group.typed(JobQueue.CODECS).query(new ListOutbox()).join().events();
    }

    @Test
    void pagesThroughATenantAndDeliversEachJobUnderItsOwnId() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            RaftGroup group = cluster.openDurable("jobs", JobQueue::new).onLeader();
            var keys = IntStream.range(100, 250).mapToObj(i -> new JobKey("a", "" + i)).toList();
            keys.stream()
                    .map(key -> group.typed(JobQueue.CODECS).propose(new Submit(key, "task", 60)))
                    .toList()
                    .forEach(CompletableFuture::join);
            submit(group, "ab", "other", 3600);
            assertThat(page(group, "a", null)).isEqualTo(keys.subList(0, 100));
            assertThat(page(group, "a", keys.get(99))).isEqualTo(keys.subList(100, 150));

            cluster.skip(Duration.ofMinutes(2));
            cluster.pass(Duration.ofSeconds(5));
            new OutboxRelay(group, this::receive).run();
            assertThat(received.values())
                    .containsExactlyElementsOf(keys.stream().map(JobKey::name).toList());
            assertThat(received.keySet())
                    .as("one command released several jobs")
                    .anyMatch(id -> id.endsWith("/1"));
            assertThat(outbox(group)).isEmpty();
        }
    }

    @Test
    void nextLeaderRepeatsAnUnacknowledgedDelivery() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var jobs = cluster.openDurable("jobs", JobQueue::new);
            RaftGroup first = jobs.onLeader();
            List.of("cancelled", "postponed", "due").forEach(name -> submit(first, "a", name, 60));
            first.typed(JobQueue.CODECS).propose(new Cancel(new JobKey("a", "cancelled"))).join();
            submit(first, "a", "postponed", 3600);
            jobs.skipToNextDeadline();

            List<String> sent = new ArrayList<>();
            String leader = jobs.leader();
            new OutboxRelay(
                            first,
                            (id, job) -> {
                                sent.add(id);
                                receive(id, job);
                                cluster.kill(leader);
                            })
                    .run();
            jobs.onLeader().awaitReady().join();
            cluster.nodes().stream()
                    .filter(node -> !node.equals(leader))
                    .forEach(
                            node ->
                                    new OutboxRelay(jobs.on(node), (id, job) -> sent.add(id))
                                            .run());

            assertThat(sent).hasSize(2).containsOnly(sent.get(0));
            assertThat(received.values()).containsExactly("due");
            assertThat(outbox(jobs.onLeader())).isEmpty();
        }
    }

    @Test
    void groupsWithTheSamePositionsDeliverDifferentIds() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            List<RaftGroup> groups = new ArrayList<>();
            for (String name : List.of("east", "west")) {
                RaftGroup group = cluster.openDurable(name, JobQueue::new).onLeader();
                submit(group, "a", name, 0);
                cluster.pass(Duration.ofSeconds(1));
                groups.add(group);
            }
            assertThat(outbox(groups.get(0)).get(0).id())
                    .isEqualTo(outbox(groups.get(1)).get(0).id());

            groups.forEach(group -> new OutboxRelay(group, this::receive).run());
            assertThat(received.values()).containsExactly("east", "west");
        }
    }

    @Test
    void idsStayUniqueAcrossRestores() throws IOException {
        Path file = root.resolve("backup");
        try (JobQueue queue = new JobQueue(root.resolve("store"));
                RaftHost host = start("old")) {
            RaftGroup group = host.open("jobs", queue);
            release(group, "saved");
            try (Backup backup = group.backup().join()) {
                backup.saveTo(file, false);
            }
            release(group, "lost");
            new OutboxRelay(group, this::receive).run();
        }
        for (String name : List.of("first", "second")) {
            String[] restore = {
                "restore",
                file.toString(),
                "--into=" + root.resolve(name),
                "--cluster=" + name,
                "--node=n1",
                "--voters=n1",
                "--yes"
            };
            assertThat(Main.commandLine().execute(restore)).isZero();
            try (JobQueue queue = new JobQueue(root.resolve(name + "-store"));
                    RaftHost host = start(name)) {
                RaftGroup group = host.open("jobs", queue);
                release(group, name);
                assertThat(outbox(group)).as("the saved event and the new one").hasSize(2);
                new OutboxRelay(group, this::receive).run();
            }
        }
        assertThat(received.values()).containsExactly("saved", "lost", "first", "second");
    }

    private static void release(RaftGroup group, String name) {
        group.awaitReady().join();
        submit(group, "a", name, 0);
        await().until(() -> page(group, "a", null).isEmpty());
    }

    private RaftHost start(String cluster) throws IOException {
        return RaftHost.builder()
                .cluster(cluster)
                .node("n1")
                .peers("n1=unused:1")
                .storage(FileStorage.in(root.resolve(cluster)).withSegmentBytes(64 << 10))
                .transport(new NoNetwork())
                .start();
    }
}
