package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.backup.BackupStatus;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.cli.CounterCluster.Counter;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DisasterRecoveryTest {
    private static final int GROUPS = 100;
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(3))
                    .proposalTimeout(Duration.ofSeconds(60))
                    .build();

    @TempDir Path directory;

    @Test
    void destroyedClusterIsRecoveredWithOneRestoreAndOneStartPerNode() throws IOException {
        Path volume = Files.createDirectory(directory.resolve("backups"));
        ScheduledBackups backups;
        try (CounterCluster old = new CounterCluster("old", OPTIONS, NODES)) {
            for (String node : NODES) {
                ScheduledBackups schedule =
                        ScheduledBackups.to(volume).interval(Duration.ofSeconds(3)).keep(2).build();
                openGroups(old.start(node, data(node), AdminServer.builder().build(), schedule));
            }
            awaitHealthy(old);
            inEachGroup(i -> old.host("n1").group("g" + i).propose(Payload.of(1000L + i)));
            Instant written = Instant.now();
            backups = old.host("n2").extension(ScheduledBackups.class);
            await().atMost(Duration.ofMinutes(2))
                    .until(backups::status, status -> hasSetAfter(status, written));
        }
        for (String node : NODES) {
            destroy(data(node));
        }

        Path set = backups.status().lastGoodSet();
        Run.of(Map.of(), "storage verify", set).prints("g99");
        try (CounterCluster restored = new CounterCluster("new", OPTIONS, NODES)) {
            for (String node : NODES) {
                String restore = "storage restore --yes --cluster new --voters n1,n2,n3 --node";
                Run.of(Map.of(), restore, node, "--into", data(node), set).prints("Created");
                openGroups(restored.start(node, data(node), AdminServer.builder().build()));
            }
            awaitHealthy(restored);
            for (String node : NODES) {
                assertThat(inEachGroup(i -> restored.host(node).group("g" + i).read(Payload.EMPTY)))
                        .isEqualTo(numbersFrom(1000));
            }
            assertThat(inEachGroup(i -> restored.host("n3").group("g" + i).propose(Payload.of(1L))))
                    .isEqualTo(numbersFrom(1001));
        }
    }

    private static boolean hasSetAfter(BackupStatus status, Instant time) {
        return status.lastGoodTime() != null && status.lastGoodTime().isAfter(time);
    }

    private Path data(String node) {
        return directory.resolve(node);
    }

    private static void openGroups(RaftHost host) {
        IntStream.range(0, GROUPS).forEach(i -> host.open("g" + i, new Counter()));
    }

    private static void awaitHealthy(CounterCluster cluster) {
        Run.of(Map.of(), "--timeout 120s status --wait --endpoints", cluster.endpoint("n1"))
                .prints("healthy");
    }

    private static List<Long> inEachGroup(IntFunction<CompletableFuture<Payload>> call) {
        List<CompletableFuture<Payload>> calls = IntStream.range(0, GROUPS).mapToObj(call).toList();
        return calls.stream().map(result -> result.join().asLong()).toList();
    }

    private static List<Long> numbersFrom(long first) {
        return LongStream.range(first, first + GROUPS).boxed().toList();
    }

    private static void destroy(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
