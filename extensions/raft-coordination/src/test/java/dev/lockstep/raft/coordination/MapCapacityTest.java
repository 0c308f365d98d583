package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SubscriberTooSlow;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class MapCapacityTest {
    private static final int COUNT = 10_000;

    @Test
    @Tag("long")
    void tenThousandLeasesAndWatchesFitIn256MiB(@TempDir Path directory, TestReporter reporter)
            throws Exception {
        Path output = directory.resolve("output");
        Path heap = directory.resolve("heap");
        String classPath =
                System.getProperty("java.class.path")
                        + File.pathSeparator
                        + System.getProperty("jdk.module.path", "");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:+ExitOnOutOfMemoryError",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-Djava.io.tmpdir=" + directory,
                                "-cp",
                                classPath,
                                MapCapacityTest.class.getName(),
                                heap.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            boolean passed = process.waitFor(2, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(passed).as(Files.readString(output)).isTrue();
            reporter.publishEntry("heap used, MiB", Files.readString(heap));
        } finally {
            process.destroyForcibly();
        }
    }

    @RaftClusterTest(nodes = 1)
    void slowWatchFailsWhileSlowObserverListsAgain(RaftCluster cluster) {
        try (Coordination coordination = Coordination.open(cluster.host("n1"))) {
            DistributedMap map = coordination.map("m");
            long first = map.put("k", "first");
            CompletableFuture<Void> resume = new CompletableFuture<>();
            AtomicReference<Listing> seen = new AtomicReference<>();
            map.observe(
                    "",
                    listing -> {
                        seen.set(listing);
                        resume.join();
                    });
            try {
                cluster.waitUntil("the observer blocks", () -> seen.get() != null);
                for (int i = 0; i < 40; i++) {
                    map.put("k", Payload.wrap(new byte[256 * 1024]));
                }
                map.commit(Transaction.of(Write.delete("k"), Write.put("last", "")));
            } finally {
                resume.complete(null);
            }
            cluster.waitUntil(
                    "the observer catches up", () -> seen.get().texts().equals(Map.of("last", "")));
            assertThatThrownBy(map.watch("", first, change -> {}).ended()::join)
                    .hasCauseInstanceOf(SubscriberTooSlow.class);
        }
    }

    /**
     * Runs three replicas and the client in one heap, and writes its use to the file {@code
     * args[0]}.
     */
    public static void main(String[] args) throws Exception {
        try (RaftCluster cluster = RaftCluster.real(3)) {
            // A client's name adds about 1 KB to each lease, for which this heap's quota is too
            // small.
            List<Coordination> members =
                    cluster.nodes().stream()
                            .map(
                                    node ->
                                            Coordination.builder()
                                                    .clientName("")
                                                    .open(cluster.host(node)))
                            .toList();
            Coordination coordination = members.get(0);
            DistributedMap map = coordination.map("services");
            long revision = map.put("start", "");
            List<CompletableFuture<MapChange>> puts = new ArrayList<>();
            List<CompletableFuture<MapChange>> deletes = new ArrayList<>();
            for (int i = 0; i < COUNT; i++) {
                CompletableFuture<MapChange> put = new CompletableFuture<>();
                CompletableFuture<MapChange> delete = new CompletableFuture<>();
                puts.add(put);
                deletes.add(delete);
                map.watch(
                        i + "/",
                        revision,
                        change -> (change.puts().isEmpty() ? delete : put).complete(change));
            }
            List<Lease> leases = forAll(i -> coordination.leaseAsync(Duration.ofSeconds(30)));
            forAll(
                    i -> {
                        Write put =
                                Write.put(i + "/address", "host:8080")
                                        .withLease(leases.get(i).id());
                        return map.commitAsync(Transaction.of(put));
                    });
            forAll(puts::get);
            assertThat(map.list("").entries()).hasSize(COUNT + 1);
            System.gc();
            long usedBytes = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
            Files.writeString(Path.of(args[0]), Long.toString(usedBytes >> 20));

            assertThat(leases).allMatch(Lease::isValid);
            forAll(i -> leases.get(i).revokeAsync());
            forAll(deletes::get);
            assertThat(map.list("").entries()).hasSize(1);
            members.forEach(Coordination::close);
        }
    }

    private static <T> List<T> forAll(Function<Integer, CompletableFuture<T>> call) {
        int inFlight = 256;
        List<CompletableFuture<T>> futures = new ArrayList<>();
        for (int i = 0; i < COUNT; i++) {
            futures.add(call.apply(i));
            if (i >= inFlight) {
                futures.get(i - inFlight).join();
            }
        }
        return futures.stream().map(CompletableFuture::join).toList();
    }
}
