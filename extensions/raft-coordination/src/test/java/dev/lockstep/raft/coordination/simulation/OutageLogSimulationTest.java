package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.Warnings;
import dev.lockstep.raft.coordination.client.OutageLog;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OutageLogSimulationTest {
    private static final Duration WAIT = Duration.ofSeconds(3);

    private final Warnings warnings = new Warnings(OutageLog.class);
    private final CoordinationSimulation sim = new CoordinationSimulation(1);
    private final SimulatedClient client = sim.client(Duration.ofSeconds(10));
    private final Coordination app = client.coordination();

    @AfterEach
    void close() {
        sim.close();
        warnings.close();
    }

    private boolean attempt(String form) {
        return client.call(
                () ->
                        switch (form) {
                            case "untimed" -> app.lock("job").tryLock();
                            case "short" -> app.lock("job").tryLock(1, TimeUnit.MILLISECONDS);
                            case "async" ->
                                    client.join(app.lock("job").tryAcquireAsync(WAIT)).isPresent();
                            case "semaphore" ->
                                    app.semaphore("job", 2).tryAcquire(1, WAIT).isPresent();
                            case "read" ->
                                    app.readWriteLock("job")
                                            .readLock()
                                            .tryAcquire(WAIT)
                                            .isPresent();
                            case "latch" -> app.countDownLatch("job").await(WAIT);
                            default -> app.lock("job").tryLock(3, TimeUnit.SECONDS);
                        });
    }

    private void assertOneWarning(String text) {
        assertThat(warnings.lines).singleElement().asString().contains("job", text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"untimed", "timed", "async", "semaphore", "read", "latch"})
    void outageIsLoggedOnceBeforeTheCallReturns(String form) {
        client.link.cut();
        for (int i = 0; i < 3; i++) {
            assertThat(attempt(form)).isFalse();
            assertOneWarning("group coordination was unreachable");
        }
    }

    @Test
    void candidateWarnsOnceAMinute() {
        client.link.cut();
        var campaign = app.election("job").campaign("a");
        sim.pass(Duration.ofSeconds(55));
        assertOneWarning("unreachable");
        sim.pass(Duration.ofSeconds(55));
        assertThat(warnings.lines).hasSize(2);
        assertThat(campaign).isNotDone();
    }

    @Test
    void shortCallIsLoggedWhenItsClientCloses() {
        client.link.cut();
        assertThat(attempt("short")).isFalse();
        assertThat(warnings.lines).isEmpty();
        sim.await("the client closes", app.closeAsync()::isDone);
        assertOneWarning("Gave up");
    }

    @Test
    void contentionAndElectionsAreSilent() {
        Coordination holder = sim.client(Duration.ofHours(1)).coordination();
        sim.await("the lock is held", holder.lock("job").acquireAsync()::isDone);
        for (int i = 0; i < 5; i++) {
            assertThat(attempt("untimed") || attempt("timed")).isFalse();
            sim.nodes.stream().filter(SimulatedNode::isLeader).forEach(SimulatedNode::kill);
            assertThat(attempt("short")).isFalse();
            sim.awaitLeader();
            sim.heal();
            sim.pass(Duration.ofSeconds(10));
        }
        assertThat(warnings.lines).isEmpty();
    }

    @Test
    void memberWithoutAQuorumNamesTheMissingHosts() {
        sim.pass(WAIT);
        sim.nodes.forEach(SimulatedNode::kill);
        SimulatedNode node = sim.nodes.get(0);
        AtomicReference<Coordination> member = new AtomicReference<>();
        node.start(
                host ->
                        member.set(
                                Coordination.builder()
                                        .clock(node.process.clock())
                                        .workers(node.process)
                                        .open(host)));
        sim.await(
                "the call ends",
                member.get().lock("job").tryAcquireAsync(Duration.ofMillis(1))::isDone);
        assertOneWarning("not connected to [n2, n3]");
    }
}
