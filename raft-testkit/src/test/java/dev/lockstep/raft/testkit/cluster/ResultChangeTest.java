package dev.lockstep.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.PublishingStateMachine;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ResultChangeTest {
    /** Returns its release's number, and publishes it if the command is not empty. */
    private record Numbered(long release) implements PublishingStateMachine {
        @Override
        public Payload apply(Command command, EventSink events) {
            if (command.payload().size() > 0) {
                events.publish("release", Payload.of(release));
            }
            return Payload.of(release);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(release);
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    private static long proposeToThreeReleases(boolean allowed, Payload command) {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            AtomicLong releases = new AtomicLong();
            var group = cluster.open("numbers", () -> new Numbered(releases.incrementAndGet()));
            if (allowed) {
                cluster.allowResultChange();
            }
            long result = group.onLeader().propose(command).join().asLong();
            cluster.pass(Duration.ofSeconds(1)); // virtual, until every replica has applied it
            return result;
        }
    }

    @Test
    void differentResultsAreABreachUnlessAllowed() {
        assertThatThrownBy(() -> proposeToThreeReleases(false, Payload.EMPTY))
                .hasStackTraceContaining("replicas returned different results");
        assertThat(proposeToThreeReleases(true, Payload.EMPTY)).isBetween(1L, 3L);
    }

    @Test
    void differentEventsRemainABreach() {
        assertThatThrownBy(() -> proposeToThreeReleases(true, Payload.of("publish")))
                .hasStackTraceContaining("replicas published different events");
    }
}
