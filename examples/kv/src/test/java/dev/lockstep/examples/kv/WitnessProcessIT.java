package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two servers and a witness as processes that share one configuration file. */
@Tag("long")
class WitnessProcessIT {
    private static final List<String> NODES = List.of("n1", "n2", "w");

    private final Map<String, Process> running = new TreeMap<>();
    private final List<String> acknowledged = new ArrayList<>();
    private List<Integer> ports;

    @TempDir private Path directory;

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : running.values()) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void keepsAcknowledgedWritesThroughTheLossOfEachNode() throws Exception {
        ports = TestPorts.reserve(6);
        Files.writeString(
                directory.resolve("kv.properties"),
                """
                cluster=demo
                peers=n1=127.0.0.1:%d, n2=127.0.0.1:%d, w=127.0.0.1:%d
                witnesses=w
                election-timeout=500ms
                storage.segment-bytes=1MiB
                """
                        .formatted(ports.get(0), ports.get(1), ports.get(2)));
        for (String node : NODES) {
            start(node);
        }
        write("n1", "first");
        // The last two losses need the vote of the restarted witness.
        for (String lost : List.of("w", "n1", "n2")) {
            running.remove(lost).destroyForcibly().waitFor();
            String survivor = lost.equals("n1") ? "n2" : "n1";
            assertHasAllWrites(survivor);
            write(survivor, "without-" + lost);
            start(lost);
            assertHasAllWrites(lost.equals("w") ? "n2" : lost);
        }
    }

    private void start(String node) throws IOException {
        List<String> command = new ArrayList<>(List.of(JavaCommand.of(Server.class)));
        command.addAll(
                1, List.of("-XX:TieredStopAtLevel=1", node.equals("w") ? "-Xmx48m" : "-Xmx256m"));
        command.addAll(
                List.of(
                        "--config=kv.properties",
                        "--node=" + node,
                        "--data=" + node,
                        "--redis-port=" + redisPort(node)));
        running.put(
                node,
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve(node + ".log").toFile())
                        .start());
    }

    /** COPY needs application version 2, which the witness does not advertise. */
    private void write(String node, String key) {
        eventually(
                node,
                client -> {
                    assertThat(client.call("SET", "draft", key)).isEqualTo(Reply.ok());
                    assertThat(client.call("COPY", "draft", key, "REPLACE")).isEqualTo(Reply.of(1));
                });
        acknowledged.add(key);
    }

    private void assertHasAllWrites(String node) {
        for (String key : acknowledged) {
            eventually(
                    node, client -> assertThat(client.call("GET", key)).isEqualTo(Reply.bulk(key)));
        }
    }

    private void eventually(String node, ThrowingConsumer<RespClient> check) {
        await().atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .untilAsserted(
                        () -> {
                            try (RespClient client =
                                    RespClient.connect(redisPort(node), Duration.ofSeconds(15))) {
                                check.accept(client);
                            }
                        });
    }

    private int redisPort(String node) {
        return ports.get(NODES.size() + NODES.indexOf(node));
    }
}
