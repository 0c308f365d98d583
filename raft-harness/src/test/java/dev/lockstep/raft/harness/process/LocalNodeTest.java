package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalNodeTest {
    @Test
    void fullDiskReachesTheChildOfAScriptAndDoesNotExcuseACrash(@TempDir Path directory)
            throws Exception {
        assumeTrue(Tracer.whyUnavailable().isEmpty(), "strace is not available");
        try (LocalNode node = new LocalNode("n1", directory)) {
            node.start(new Script(), Map.of("n1", node.raftAddress()));
            Poll.until(
                    "the child to start", () -> Files.readString(node.log()).contains("started"));
            ProcessHandle child = node.process().tree().get(1);

            node.inject(SyscallFault.FULL_DISK);
            assertThat(Files.readString(Path.of("/proc/" + child.pid() + "/status")))
                    .containsPattern("TracerPid:\\s+[1-9]");
            node.healDisk();

            child.destroyForcibly();
            Poll.until("the script to exit", () -> !node.isRunning());
            assertThat(node.unexpectedExits()).singleElement().asString().contains("status 3");
        }
    }

    @Test
    void javaOptionsAreAddedOnlyToTheNamedNode(@TempDir Path directory) throws Exception {
        assumeTrue(NodeProcess.CAN_SIGNAL, "there is no shell");
        String property = "lockstep.process.java-options.large";
        System.setProperty(property, "-XX:ActiveProcessorCount=16");
        try {
            assertThat(outputOf("large", directory))
                    .contains("[-Xmx64m -XX:ActiveProcessorCount=16]");
            assertThat(outputOf("small", directory)).contains("[-Xmx64m]");
        } finally {
            System.clearProperty(property);
        }
    }

    private static String outputOf(String name, Path directory) throws Exception {
        try (LocalNode node = new LocalNode(name, directory)) {
            node.start(new Script(), Map.of(name, node.raftAddress()));
            Poll.until(
                    "the script to start", () -> Files.readString(node.log()).contains("started"));
            return Files.readString(node.log());
        }
    }

    private static final class Script implements Application {
        @Override
        public Map<String, String> environment(NodeConfig node) {
            return Map.of("JAVA_TOOL_OPTIONS", "-Xmx64m");
        }

        @Override
        public List<String> launcher(Version version) {
            return List.of(
                    "/bin/sh", "-c", "(echo \"[$JAVA_TOOL_OPTIONS]\" started; read line); exit 3");
        }

        @Override
        public List<String> arguments(NodeConfig node) {
            return List.of();
        }

        @Override
        public boolean isReady(InetSocketAddress node) {
            return true;
        }

        @Override
        public OptionalLong leaderTerm(InetSocketAddress node) {
            return OptionalLong.empty();
        }
    }
}
