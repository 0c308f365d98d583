package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.ConnectionState;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Refuses a client's requests for a while, as the hosts do if its token is renewed late. */
class RefusedWatchSimulationTest {
    private static final Duration SHORT = Duration.ofSeconds(3);
    private static final Duration LONG = Duration.ofSeconds(30);

    private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedClient client = simulation.client();
    private final SimulatedClient writer = simulation.client();
    private final DistributedMap map = client.coordination().map("m");
    private final List<Long> written = new ArrayList<>();
    private final List<Long> seen = new ArrayList<>();
    private Subscription watch;
    private ConnectionState state;
    private int listed;

    @BeforeEach
    void start() {
        write();
        watch = map.watch("", 0, change -> seen.add(change.revision()));
        client.coordination().addConnectionListener(next -> state = next);
        simulation.pass(SHORT);
    }

    @AfterEach
    void close() {
        simulation.close();
    }

    private void write() {
        written.add(
                writer.call(() -> writer.coordination().map("m").put("k" + written.size(), "")));
    }

    private void refuseFor(Duration duration) {
        client.link.unauthorized = true;
        write();
        simulation.pass(duration);
        assertThat(seen).isNotEqualTo(written);
        client.link.unauthorized = false;
        write();
        simulation.pass(SHORT);
    }

    @Test
    void watchAndObserverContinueWithoutAGapAfterAnyRefusal() {
        map.observe("", listing -> listed = listing.entries().size());
        refuseFor(LONG);
        assertThat(seen).isEqualTo(written);
        assertThat(listed).isEqualTo(3);
        assertThat(state).isEqualTo(ConnectionState.CONNECTED);
    }

    @Test
    void watchWhoseEndIsObservedSurvivesShortRefusalsAndEndsAfterALongOne() {
        CompletableFuture<Void> ended = watch.ended();
        for (int i = 0; i < 4; i++) {
            refuseFor(SHORT);
        }
        assertThat(seen).isEqualTo(written);
        assertThat(ended).isNotDone();
        refuseFor(LONG);
        assertThat(ended).isCompletedExceptionally();
    }

    @Test
    void refusalOfTheFirstRequestEndsAWatchWhoseEndIsObserved() {
        CompletableFuture<Void> ended = map.observe("", listing -> listed++).ended();
        refuseFor(SHORT);
        assertThat(ended).isCompletedExceptionally();
        assertThat(listed).isZero();
    }
}
