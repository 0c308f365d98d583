package com.example.invoices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Runs the guide's JPA samples in three members that share a database server. */
@Tag("slow")
@Timeout(600)
@EnabledOnOs(OS.LINUX)
class InvoiceServiceKillTest {
    private final HttpClient http =
            HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
    private final List<Instance> instances = new ArrayList<>();
    private final List<Long> numbers = new ArrayList<>();
    private long transferRounds;

    @TempDir Path directory;

    @Test
    @Tag("long")
    void everyInvoiceHasItsOwnNumberOnPostgresql() throws Exception {
        assertDistinctNumbers("postgresql");
    }

    @Test
    @Tag("long")
    void everyInvoiceHasItsOwnNumberOnMariaDb() throws Exception {
        assertDistinctNumbers("mariadb");
    }

    private void assertDistinctNumbers(String kind) throws Exception {
        try (HeldPorts ports = new HeldPorts()) {
            String peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3"));
            int port = Integer.parseInt(ports.next("database").replaceAll(".*:", ""));
            ports.letHostsListen();
            try (DatabaseServer server = new DatabaseServer(kind, directory, port)) {
                eventually(server::isUp);
                JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(server.url));
                sql.execute(
                        "CREATE TABLE numbering (shop VARCHAR(9) PRIMARY KEY, issued BIGINT,"
                                + " version BIGINT)");
                sql.execute("INSERT INTO numbering VALUES ('shop', 0, 0)");
                sql.execute(
                        "CREATE TABLE account (owner VARCHAR(9) PRIMARY KEY, balance BIGINT,"
                                + " version BIGINT)");
                sql.execute("INSERT INTO account VALUES ('a', 1000, 0), ('b', 1000, 0)");
                try {
                    for (String node : List.of("n1", "n2", "n3")) {
                        instances.add(new Instance(node, peers, server.url));
                    }
                    issueThroughFaults();
                } finally {
                    instances.forEach(Instance::kill);
                }
                long issued = sql.queryForObject("SELECT issued FROM numbering", Long.class);
                assertThat(numbers)
                        .containsExactlyInAnyOrderElementsOf(
                                LongStream.rangeClosed(1, issued).boxed().toList());
                // Each round moves 3 to b and 1 back. The killed transfer has no effect.
                assertThat(
                                sql.queryForList(
                                        "SELECT balance FROM account ORDER BY owner", Long.class))
                        .containsExactly(1000 - 2 * transferRounds, 1000 + 2 * transferRounds);
            }
        }
    }

    private void issueThroughFaults() throws Exception {
        for (Instance instance : instances) {
            instance.awaitStart();
        }
        issue(instances, "/issue", 50);
        issue(instances, "/twice", 2);
        issue(instances.subList(0, 1), "/loop", 1);
        assertThat(instances.get(0).post("/loaded").join().body())
                .contains("from before the lock: " + Numbering.class.getName());
        issue(instances, "/in-transaction/READ_COMMITTED/true", 5);
        issue(instances, "/in-transaction/REPEATABLE_READ/false", 5);
        assertThat(instances.get(0).post("/in-transaction/REPEATABLE_READ/true").join().body())
                .contains("isolation level that hides later commits");

        Instance holder = instances.get(0);
        List<Instance> others = instances.subList(1, 3);
        for (String step : List.of("unlocked", "flushed")) {
            CompletableFuture<HttpResponse<String>> held = holder.hold(step);
            holder.signal("STOP");
            issue(others, "/issue", 5);
            holder.signal("CONT");
            holder.post("/resume").join();
            assertThat(held.join().statusCode())
                    .as("the commit of a holder that paused " + step)
                    .isEqualTo(500);
            issue(instances, "/issue", 5);
        }

        transferBothWays(instances, 15).join();
        var _ = holder.hold("killed");
        var _ = holder.hold("transferring");
        CompletableFuture<Void> waiting = transferBothWays(others, 10);
        holder.kill();
        issue(others, "/issue", 5);
        waiting.join();
    }

    private CompletableFuture<Void> transferBothWays(List<Instance> servers, int each) {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < each * servers.size(); i++, transferRounds++) {
            calls.add(succeed(servers.get(i % servers.size()), "/transfer/a/b"));
            calls.add(succeed(servers.get((i + 1) % servers.size()), "/transfer/b/a"));
        }
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
    }

    /** Repeats a transfer that has lost its locks. A deadlock would use up its wait, and fail. */
    private CompletableFuture<Void> succeed(Instance server, String path) {
        return server.post(path)
                .thenCompose(
                        answer -> {
                            if (answer.body().contains("LockLostException")) {
                                return succeed(server, path);
                            }
                            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
                            return CompletableFuture.completedFuture(null);
                        });
    }

    /**
     * Sends the requests at once. One is repeated only if a starved machine has cost it the lock.
     */
    private void issue(List<Instance> servers, String path, int each) {
        var responses =
                IntStream.range(0, each * servers.size())
                        .mapToObj(i -> servers.get(i % servers.size()).post(path))
                        .toList();
        for (var response : responses) {
            HttpResponse<String> answer = response.join();
            while (answer.body().matches("(?s).*Lock(Lost|NotAcquired)Exception.*")) {
                answer = servers.get(0).post(path).join();
            }
            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
            Stream.of(answer.body().split(",")).map(Long::valueOf).forEach(numbers::add);
        }
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(4)).until(condition);
    }

    private final class Instance {
        private final Process process;
        private final Path log;
        private String address;

        Instance(String node, String peers, String url) throws IOException {
            log = directory.resolve(node + ".log");
            process =
                    new ProcessBuilder(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-XX:TieredStopAtLevel=1",
                                    "-XX:+UseSerialGC",
                                    "-Xmx256m",
                                    "-Djava.io.tmpdir=" + directory,
                                    "-cp",
                                    System.getProperty("java.class.path"),
                                    InvoiceInstance.class.getName(),
                                    "--server.address=127.0.0.1",
                                    "--server.port=0",
                                    "--spring.datasource.url=" + url,
                                    "--lockstep.cluster=shop",
                                    "--lockstep.node=" + node,
                                    "--lockstep.peers=" + peers,
                                    "--lockstep.storage.directory=" + directory.resolve(node),
                                    "--lockstep.storage.segment-bytes=4MB",
                                    "--lockstep.coordination.lease-ttl=4s")
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
        }

        void awaitStart() {
            address = "http://127.0.0.1:" + awaitOutput("port (\\d+);");
        }

        private String awaitOutput(String regex) {
            Matcher found = Pattern.compile(regex).matcher("");
            eventually(
                    () -> {
                        String output = Files.readString(log);
                        assertThat(process.isAlive()).as(output).isTrue();
                        return found.reset(output).find();
                    });
            return found.group(1);
        }

        CompletableFuture<HttpResponse<String>> post(String path) {
            HttpRequest request =
                    HttpRequest.newBuilder(URI.create(address + path))
                            .POST(HttpRequest.BodyPublishers.noBody())
                            .build();
            return http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
        }

        CompletableFuture<HttpResponse<String>> hold(String step) {
            var response = post("/hold/" + step);
            awaitOutput("holding (" + step + ");");
            return response;
        }

        void signal(String name) throws IOException, InterruptedException {
            String command = "kill -" + name + " " + process.pid();
            assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
        }

        void kill() {
            process.destroyForcibly().onExit().join();
        }
    }
}
