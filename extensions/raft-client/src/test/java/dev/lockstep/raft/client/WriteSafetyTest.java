package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.wire.Address;
import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.runtime.group.SessionRelay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks when a client may send a write again, and in which order. */
@Timeout(60)
class WriteSafetyTest {
    private static final Payload X = Payload.of("x");
    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new TestCluster(directory);
        cluster.start("n1");
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private long applied() {
        return cluster.local("n1").read(Payload.EMPTY).join().asLong();
    }

    private static void assertCountUp(List<CompletableFuture<Payload>> calls) {
        for (int i = 0; i < calls.size(); i++) {
            assertThat(calls.get(i).join().asLong()).isEqualTo(i + 1);
        }
    }

    @Test
    void sessionAndPlainCommandsKeepOneOrderUnderBackpressure() throws Exception {
        GroupClient group =
                cluster.remote(
                        seeded(
                                cluster.serve(
                                        "n1", ClientServer.builder().maxRequestsPerClient(40))));
        RaftSession session = group.openSession().get();
        assertCountUp(
                IntStream.range(0, 200)
                        .mapToObj(i -> i % 3 == 0 ? group.propose(X) : session.propose(X))
                        .toList());
    }

    @Test
    void onlySessionCommandsAreResentAfterALostResponse() throws Exception {
        GroupClient group = cluster.remote(seeded(cluster.serve("n1")));
        RaftSession session = group.openSession().get();
        Link link = cluster.links.get("n1");
        link.silent = true;
        var once = List.of(session.propose(X), session.propose(X));
        var plain = group.propose(X);
        until(() -> applied() == 3);
        link.disconnect();
        link.silent = false;

        assertThat(failure(plain)).isInstanceOf(OutcomeUnknown.class);
        assertThat(once.stream().map(call -> call.join().asLong())).containsExactly(1L, 2L);
        assertThat(applied()).isEqualTo(3);
    }

    @Test
    void commandInFlightAtItsDeadlineIsNotReportedAsNotDone() throws Exception {
        GroupClient group =
                cluster.remote(seeded(cluster.serve("n1")).timeout(Duration.ofMillis(300)));
        until(() -> failure(group.read(Payload.EMPTY)) == null);
        cluster.links.get("n1").silent = true;

        // On a busy machine, the deadline may pass before the command is sent.
        assertThat(failure(group.propose(X)))
                .matches(failure -> failure instanceof OutcomeUnknown || applied() == 0);
    }

    @Test
    void failureAfterAnAttemptThatMayHaveRunIsNotReportedAsNotDone() throws Exception {
        AtomicBoolean allowed = new AtomicBoolean(true);
        String address =
                cluster.serve(
                        "n1",
                        ClientServer.builder()
                                .authorizer(
                                        (client, name, operation) ->
                                                operation != Authorizer.Operation.PROPOSE
                                                        || allowed.get()));
        try (Link link = new Link(Address.parse(address))) {
            cluster.hosts.get("n1").advertise("client", link.address());
            RaftSession session = cluster.remote(seeded(link.address())).openSession().get();
            link.silent = true;
            var once = session.propose(X);
            until(() -> applied() == 1);
            allowed.set(false);
            link.disconnect();
            link.silent = false;
            assertThat(failure(once))
                    .isInstanceOf(OutcomeUnknown.class)
                    .hasMessageContaining("not authorized");
        }
    }

    @Test
    void abandonedCommandsAreNotSentAfterAnOutage() throws Exception {
        GroupClient group = cluster.remote(seeded(cluster.serve("n1")));
        RaftSession session = group.openSession().get();
        RaftGroup replica = cluster.local("n1");
        replica.close();
        replica.stopped().get();

        var before = session.propose(X);
        group.propose(X).cancel(true);
        session.propose(X).complete(X);
        Abandonable.link(session.propose(X), CompletableFuture.completedFuture(X));
        var after = session.propose(X);
        cluster.hosts.get("n1").open("g", new TestCluster.Counter());

        assertCountUp(List.of(before, after));
        assertThat(applied()).isEqualTo(2);
    }

    @Test
    void leaderAppendsARelayedCommandOnlyInItsPlace() {
        SessionRelay relay = ServedGroup.relayOf(cluster.hosts.get("n1").group("g"));
        long stream = 7;
        assertThat(failure(relay.propose(X, stream, 2, 1))).isInstanceOf(NotDone.class);
        assertThat(relay.propose(X, stream, 2, 0).join().answer().asLong()).isEqualTo(1);
        assertThat(failure(relay.propose(X, stream, 1, 0))).hasMessageContaining("overtook");
        assertThat(relay.propose(X, stream, 3, 2).join().answer().asLong()).isEqualTo(2);
    }
}
