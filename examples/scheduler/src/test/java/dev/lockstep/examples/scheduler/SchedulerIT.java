package dev.lockstep.examples.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SchedulerIT {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final Pattern RUN =
            Pattern.compile("(n\\d) Running the job with token (\\d+)\\R");
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir Path directory;
    private final HeldPorts ports = new HeldPorts();
    private final Map<String, Process> processes = new HashMap<>();

    private record Run(String node, long token) {}

    @AfterEach
    void stop() throws Exception {
        for (Process process : processes.values()) {
            process.destroyForcibly().waitFor();
        }
        ports.close();
    }

    @Test
    void anotherInstanceTakesOverWithAHigherToken() throws Exception {
        String peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("n3"));
        ports.letHostsListen();
        for (String node : NODES) {
            start(node, peers);
        }
        List<Run> before = await().atMost(TIMEOUT).until(this::runs, runs -> runs.size() >= 3);
        Run killed = before.get(before.size() - 1);

        processes.remove(killed.node()).destroyForcibly().waitFor();

        List<Run> after =
                await().atMost(TIMEOUT)
                        .until(
                                this::runs,
                                runs -> !runs.get(runs.size() - 1).node().equals(killed.node()));
        assertThat(after.get(after.size() - 1).token()).isGreaterThan(killed.token());
        assertThat(after).map(Run::token).as("tokens in the order of the runs").isSorted();
        assertThat(after.stream().distinct().map(Run::token)).doesNotHaveDuplicates();
    }

    private void start(String node, String peers) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xmx256m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Scheduler.class.getName(),
                        "--lockstep.peers=" + peers,
                        "--logging.pattern.console=" + node + " %m%n");
        builder.environment().put("LOCKSTEP_NODE", node);
        builder.redirectErrorStream(true)
                .redirectOutput(
                        ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()));
        processes.put(node, builder.directory(directory.toFile()).start());
    }

    /** Returns the runs in order: all instances append to one file. */
    private List<Run> runs() throws IOException {
        String log = Files.readString(directory.resolve("log"));
        assertThat(processes.values()).as("%s", log).allMatch(Process::isAlive);
        return RUN.matcher(log)
                .results()
                .map(run -> new Run(run.group(1), Long.parseLong(run.group(2))))
                .toList();
    }
}
