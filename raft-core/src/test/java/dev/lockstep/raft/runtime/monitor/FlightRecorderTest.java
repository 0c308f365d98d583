package dev.lockstep.raft.runtime.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FlightRecorderTest {
    /** Reports every kind of event, in a JVM that has no recording. */
    static final class Reporter {
        private Reporter() {}

        public static void main(String[] arguments) {
            NodeId node = NodeId.of("n1");
            GroupId group = GroupId.of("g");
            FlightRecorder recorder = new FlightRecorder(node);
            recorder.syncBegins().ends(1);
            recorder.roleChanged(group, Role.CANDIDATE, 1, null);
            recorder.roleChanged(group, Role.LEADER, 1, node);
            recorder.snapshotTaken(group, new LogPosition(1, 1));
            recorder.loopStalled("log", Duration.ofSeconds(1), "");
        }
    }

    @Test
    void eventsDoNotLoadFlightRecorderWithoutARecording() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath =
                location(Reporter.class) + File.pathSeparator + location(FlightRecorder.class);
        Process child =
                new ProcessBuilder(
                                java, "-verbose:class", "-cp", classPath, Reporter.class.getName())
                        .redirectErrorStream(true)
                        .start();
        String loaded = new String(child.getInputStream().readAllBytes(), UTF_8);

        assertThat(child.waitFor()).isZero();
        assertThat(loaded.lines().filter(line -> line.contains("jdk.jfr.")))
                .anyMatch(line -> line.contains("jdk.jfr.FlightRecorder "))
                .noneMatch(line -> line.contains("MetadataRepository"));
    }

    private static Path location(Class<?> type) throws Exception {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    }
}
