package dev.lockstep.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.testkit.application.Registers;
import dev.lockstep.raft.testkit.check.Model;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.host.SimulatedCluster;
import dev.lockstep.raft.testkit.machines.Echo;
import dev.lockstep.raft.testkit.workload.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Tag("slow")
@Isolated
class RunRecorderTest {
    private static final Pattern CLOCK_ENTRY = Pattern.compile("\"(\\w+)\":(\\d+)");
    private static final FaultPlan PLAN =
            FaultPlan.none(3).withFaults(Map.of(FaultKind.KILL, 2.0, FaultKind.PARTITION, 3.0));

    @TempDir Path directory;
    private String configuredDirectory;

    @BeforeEach
    void redirectReports() {
        configuredDirectory =
                System.setProperty(RunRecorder.DIRECTORY_PROPERTY, directory.toString());
    }

    @AfterEach
    void restoreProperty() {
        System.getProperties()
                .compute(RunRecorder.DIRECTORY_PROPERTY, (key, value) -> configuredDirectory);
    }

    @Test
    void recordsFaultsLeadersAndMessagesWithoutChangingTheRun() throws IOException {
        VirtualTime plain = new VirtualTime(1);
        run(plain, null);
        VirtualTime recorded = new VirtualTime(1);
        RunRecorder recorder = new RunRecorder(recorded);
        run(recorded, recorder);

        assertThat(recorded.trace().value()).isEqualTo(plain.trace().value());
        assertThat(recorder.write(1, "run(1)", "the cause"))
                .contains(file(".html").toUri().toString());
        assertThat(Files.readString(file(".html")))
                .contains("the cause", "<td>kill", "<td>partition", "class='leader'")
                .doesNotContain("Linearizability");
        List<String> trace = Files.readAllLines(file(".shiviz.log"));
        assertThat(trace).hasSizeBetween(3_000, 4_004).anyMatch(line -> line.endsWith("n1 boots"));
        assertValidClocks(trace);
    }

    @Test
    @Tag("long")
    void failingSeedShowsTheViolationAsText() throws IOException {
        SimulationOf simulation =
                RaftSimulation.of(Echo::new)
                        .commands(random -> Payload.of("say " + random.nextInt(50)))
                        .like(new NeverSaysSeven())
                        .in(FaultPlan.none(1));

        assertThatThrownBy(() -> simulation.run(1))
                .isInstanceOf(SimulationFailure.class)
                .hasMessageContaining(file(".shiviz.log").toString());
        assertThat(Files.readString(file(".html")))
                .containsPattern("'culprit'.*say 7.*<td>.*say 7");
    }

    @Test
    void explainsAnUnwritableDirectory() throws IOException {
        System.setProperty(
                RunRecorder.DIRECTORY_PROPERTY,
                Files.createFile(directory.resolve("file")).toString());

        assertThat(new RunRecorder(new VirtualTime(1)).write(1, "run(1)", "the cause"))
                .contains("could not write", "lockstep.reports");
    }

    private static void run(VirtualTime time, @Nullable RunRecorder recorder) {
        Registers registers = new Registers();
        SimulatedCluster cluster =
                new SimulatedCluster(time, PLAN.clusterSetup(), registers::machine);
        Workload<?, ?> workload = new Workload<>(cluster, PLAN.traffic().clientSetup(), registers);
        Nemesis nemesis = new Nemesis(cluster, workload, PLAN.traffic());
        if (recorder != null) {
            recorder.observe(cluster, workload, nemesis);
        }
        cluster.machines().forEach(machine -> time.after(0, "boot", machine::boot));
        workload.start();
        long nanos = Duration.ofSeconds(15).toNanos();
        nemesis.start(FaultAction.drawn(PLAN, time.random(), nanos / 3, nanos));
        time.runFor(nanos);
    }

    /**
     * ShiViz requires each host to count from 1 without gaps and to refer only to logged events.
     */
    private static void assertValidClocks(List<String> trace) {
        Map<String, Integer> events = new HashMap<>();
        int widest = 0;
        for (int i = 2; i < trace.size(); i += 2) {
            String line = trace.get(i);
            String host = line.substring(0, line.indexOf(' '));
            Map<String, Integer> clock = new HashMap<>();
            CLOCK_ENTRY
                    .matcher(line)
                    .results()
                    .forEach(entry -> clock.put(entry.group(1), Integer.valueOf(entry.group(2))));
            assertThat(clock).containsEntry(host, events.merge(host, 1, Integer::sum));
            clock.forEach((other, time) -> assertThat(time).isBetween(1, events.get(other)));
            widest = Math.max(widest, clock.size());
        }
        assertThat(widest).as("nodes connected by messages").isEqualTo(3);
    }

    private Path file(String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix)).findFirst().orElseThrow();
        }
    }

    private static final class NeverSaysSeven implements Model<String, Payload, Payload> {
        @Override
        public String initial() {
            return "";
        }

        @Override
        public @Nullable String step(String state, Payload input, @Nullable Payload output) {
            return Payload.of("say 7").equals(output) ? null : state;
        }
    }
}
