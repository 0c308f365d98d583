package dev.lockstep.raft.coordination.simulation;

import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.LEASE_TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Registration;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that a registered key returns after every loss, and never after its close.
 *
 * <p>Rival registrations must settle, and a closed one must leave nothing.
 */
class RegistrationSimulationTest {
    private static final Duration MOMENT = Duration.ofMillis(300);

    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    private static DistributedMap map(SimulatedClient client) {
        return client.coordination().map("m");
    }

    private static Registration register(SimulatedClient client, String key, String value) {
        return client.call(() -> map(client).register(key, value, LEASE_TTL));
    }

    private static Optional<KeyValue> get(SimulatedClient client) {
        return client.call(() -> map(client).get("k"));
    }

    private static void close(CoordinationSimulation sim, Registration registration) {
        sim.await("the registration closes", registration.closeAsync()::isDone);
    }

    @Test
    void keyReturnsWithTheLatestValueAfterItsLeaseExpired() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient owner = sim.client();
            SimulatedClient reader = sim.client();
            Registration registration = register(owner, "k", "1");
            registration.update("2");
            sim.pass(MOMENT);
            assertThat(get(reader).map(KeyValue::text)).contains("2");

            owner.link.cut();
            registration.update("3");
            sim.pass(LEASE_TTL.multipliedBy(3));
            assertThat(get(reader)).isEmpty();
            assertThat(registration.isRegistered()).isFalse();

            sim.heal();
            sim.await("the key is registered", registration::isRegistered);
            assertThat(get(reader).map(KeyValue::text)).contains("3");
            close(sim, registration);
            assertThat(get(reader)).isEmpty();
            assertThatIllegalStateException().isThrownBy(() -> registration.update("4"));
        }
    }

    @Test
    void keyReturnsAtOnceAfterADeletionOrARevocation() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient operator = sim.client();
            register(sim.client(), "k", "v");
            operator.call(() -> map(operator).delete("k"));
            sim.pass(MOMENT);
            long lease = get(operator).orElseThrow().lease();

            Payload revoke = LeaseTable.revoke(List.of(lease));
            sim.await("the lease ends", operator.coordination().group().propose(revoke)::isDone);
            sim.pass(MOMENT);
            assertThat(get(operator).orElseThrow().lease()).isGreaterThan(lease);
        }
    }

    @Test
    void keyMovesToANewLeaseWithoutAGapAfterAnOutage() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient owner = sim.client();
            Registration registration =
                    owner.call(() -> map(owner).register("k", "v", Duration.ofSeconds(10)));
            KeyValue before = get(owner).orElseThrow();
            SimulatedFault.KILL_ALL.inject(sim);
            sim.pass(Duration.ofSeconds(15));
            assertThat(registration.isRegistered()).isFalse();
            sim.heal();
            sim.pass(Duration.ofSeconds(30));

            KeyValue after = get(owner).orElseThrow();
            assertThat(after.lease()).isGreaterThan(before.lease());
            assertThat(after.createRevision()).isEqualTo(before.createRevision());
        }
    }

    @Test
    void successorKeepsTheKeyWhenItsPredecessorReturnsOrCloses() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient first = sim.client();
            SimulatedClient second = sim.client();
            Registration predecessor = register(first, "k", "first");
            Registration successor = register(second, "k", "second");
            List<MapChange> changes = new ArrayList<>();
            second.call(() -> map(second).watch("", changes::add));

            predecessor.update("ignored");
            sim.pass(MOMENT);
            assertThat(predecessor.isRegistered()).isFalse();
            first.process.pause();
            sim.pass(LEASE_TTL.multipliedBy(3));
            sim.heal();
            sim.pass(LEASE_TTL.multipliedBy(3));
            close(sim, predecessor);
            sim.pass(MOMENT);

            assertThat(changes).isEmpty();
            assertThat(successor.isRegistered()).isTrue();
        }
    }

    @Test
    void predecessorTakesOverWhenItsSuccessorCloses() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            register(client, "k", "first");
            close(sim, register(client, "k", "second"));
            sim.pass(MOMENT);
            assertThat(get(client).map(KeyValue::text)).contains("first");
        }
    }

    @Test
    void closeDuringARewriteLeavesNoKey() {
        try (CoordinationSimulation sim = new CoordinationSimulation(1)) {
            SimulatedClient owner = sim.client();
            for (int millis = 0; millis < 40; millis++) {
                Registration registration = register(owner, "k", "v");
                Payload revoke = LeaseTable.revoke(List.of(get(owner).orElseThrow().lease()));
                sim.await("the lease ends", owner.coordination().group().propose(revoke)::isDone);
                sim.pass(Duration.ofMillis(millis));
                close(sim, registration);
                assertThat(get(owner)).isEmpty();
                sim.pass(MOMENT);
                assertThat(get(owner)).isEmpty();
            }
        }
    }

    /** Two registrations share the key k, and a third closes at a random moment. */
    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seeds")
    void registrationsSettleAfterFaultsAndLeaveNothingBehind(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            List<Registration> rivals =
                    List.of(register(sim.client(), "k", "0"), register(sim.client(), "k", "1"));
            Registration closing = register(sim.client(), "k-closing", "v");
            sim.time.after(
                    sim.random().nextLong(Duration.ofSeconds(40).toNanos()),
                    "close",
                    () -> {
                        var unused = closing.closeAsync();
                    });
            sim.run(Duration.ofSeconds(60));
            sim.pass(LEASE_TTL.multipliedBy(3));

            SimulatedClient reader = sim.client();
            KeyValue settled = get(reader).orElseThrow();
            sim.pass(LEASE_TTL.multipliedBy(3));
            assertThat(reader.call(() -> map(reader).list("")).entries()).containsExactly(settled);
            assertThat(rivals)
                    .filteredOn(Registration::isRegistered)
                    .containsExactly(rivals.get(Integer.parseInt(settled.text())));

            rivals.forEach(registration -> close(sim, registration));
            assertThat(get(reader)).isEmpty();
            sim.assertStateBecomesEmpty();
        }
    }
}
