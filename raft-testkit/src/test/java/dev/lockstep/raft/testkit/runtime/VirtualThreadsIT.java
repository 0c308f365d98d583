package dev.lockstep.raft.testkit.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import dev.lockstep.raft.testkit.machines.Sum;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients on virtual threads, many more than there are carriers, of hosts as in production. */
@Timeout(180)
@Tag("slow")
class VirtualThreadsIT {
    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final int CLIENTS = 2000;

    /** A busy machine must cost no leader its place, and so no client its answer. */
    private static final RaftOptions LONG_TIMEOUTS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(10))
                    .proposalTimeout(Duration.ofSeconds(60))
                    .build();

    @TempDir private Path directory;

    @Test
    void waitingDoesNotPinACarrierThread() throws Exception {
        List<RecordedEvent> pinned;
        try (Recording recording = new Recording();
                RaftCluster cluster = RaftCluster.real(NODES.size())) {
            ReplicatedGroup<Sum> sum = cluster.options(LONG_TIMEOUTS).open("sum", Sum::new);
            ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
            for (String node : NODES) { // to load a class holds a carrier once
                assertThat(clients.submit(() -> work(sum.on(node))).get()).isPositive();
            }
            recording
                    .enable("jdk.VirtualThreadPinned")
                    .withThreshold(Duration.ZERO)
                    .withStackTrace();
            recording.start();
            List<Future<Long>> answers = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                RaftGroup group = sum.on(NODES.get(i % NODES.size()));
                answers.add(clients.submit(() -> work(group)));
            }
            for (Future<Long> answer : answers) {
                assertThat(answer.get(60, TimeUnit.SECONDS)).isPositive();
            }
            clients.shutdown();
            assertThat(sum.on("n1").read(Payload.EMPTY).join().asLong())
                    .isEqualTo(CLIENTS + NODES.size());
            recording.stop();
            Path file = directory.resolve("of.jfr");
            recording.dump(file);
            pinned = RecordingFile.readAllEvents(file);
        }
        assertThat(pinned)
                .filteredOn(event -> !loadsClass(event))
                .as("who held a carrier; no other virtual threads are here")
                .isEmpty();
    }

    /** Some classes are first needed under load, so the warm-up does not load them. */
    private static boolean loadsClass(RecordedEvent event) {
        return event.getStackTrace().getFrames().stream()
                .anyMatch(frame -> frame.getMethod().getName().equals("loadClass"));
    }

    private static long work(RaftGroup group) {
        group.propose(Payload.of(1)).join();
        return group.read(Payload.EMPTY).join().asLong();
    }
}
