package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts the tutorial's server as the tutorial does: in processes, and with no flag against
 * warnings.
 */
class ServerStartTest {
    @AutoClose private final HeldPorts ports = new HeldPorts();
    private final Map<String, Process> servers = new LinkedHashMap<>();
    @TempDir private Path directory;

    @AfterEach
    void killServers() {
        servers.values().forEach(server -> server.destroyForcibly().onExit().join());
    }

    @Test
    void oneNodePrintsNoJvmWarning() throws Exception {
        configure("peers=" + ports.next("n1"));
        start("n1", Map.of());

        expectStartsWithoutWarning();
    }

    @Test
    @Tag("slow")
    void threeNodesWithAdminEndpointsPrintNoJvmWarning() throws Exception {
        configure(
                "peers=" + String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3")));
        for (String node : List.of("n1", "n2", "n3")) {
            start(node, Map.of("LOCKSTEP_ADMIN_LISTEN", "127.0.0.1:0"));
        }

        expectStartsWithoutWarning();
    }

    private void configure(String peers) throws IOException {
        Files.writeString(directory.resolve("lockstep.properties"), "cluster=shop\n" + peers);
        ports.letHostsListen();
    }

    private void start(String node, Map<String, String> variables) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var builder =
                new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1", // only saves time
                        "-cp",
                        System.getProperty("java.class.path"),
                        Server.class.getName(),
                        "0");
        builder.environment().put("LOCKSTEP_NODE", node);
        builder.environment().put("LOCKSTEP_STORAGE_DIRECTORY", "data/" + node);
        builder.environment().putAll(variables);
        builder.directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(node + ".log").toFile());
        servers.put(node, builder.start());
    }

    private void expectStartsWithoutWarning() throws IOException {
        for (var server : servers.entrySet()) {
            Path log = directory.resolve(server.getKey() + ".log");
            await().atMost(Duration.ofMinutes(2))
                    .until(
                            () ->
                                    !server.getValue().isAlive()
                                            || Files.readString(log).contains("is ready on port"));
            assertThat(Files.readString(log))
                    .contains("is ready on port")
                    .doesNotContain("WARNING: ", "VM warning: ");
        }
    }
}
