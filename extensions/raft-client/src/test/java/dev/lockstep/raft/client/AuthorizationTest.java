package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.reason;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.Authorizer.Operation;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.AccessPolicy;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several authorizers at once, and rights that end while a request runs. */
@Tag("slow")
class AuthorizationTest {
    private static final Payload X = Payload.of("x");
    private static final Authorizer TOKEN = (client, group, operation) -> client.hasToken("right");

    @TempDir Path directory;
    private TestCluster cluster;

    /** Whether the only request that {@link #once} allows has been admitted. */
    private final AtomicBoolean admitted = new AtomicBoolean();

    private record Policy(BooleanSupplier allows, String suffix, boolean allowsSessions)
            implements AccessPolicy {
        @Override
        public Payload admit(Payload command) {
            return command.equals(X) && allows.getAsBoolean() ? Payload.of("x" + suffix) : null;
        }

        @Override
        public boolean allowsQuery(Payload query) {
            return allows.getAsBoolean();
        }

        @Override
        public boolean allowsEvents(String topicPrefix) {
            return allows.getAsBoolean();
        }

        Authorizer forAll() {
            return Authorizer.byPolicy((client, group) -> this);
        }
    }

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(directory);
        cluster.start("n1");
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @Test
    void sessionAndSubscriptionOutlastTheirFirstToken() throws IOException {
        AtomicBoolean expired = new AtomicBoolean();
        Authorizer tokens =
                (caller, name, operation) ->
                        caller.hasToken("new") || (caller.hasToken("old") && !expired.get());
        String seed = cluster.serve("n1", ClientServer.builder().authorizer(tokens));
        RaftClient client = cluster.client(seeded(seed).token("wrong"));
        GroupClient group = client.group("g");
        assertThat(reason(group.propose(X))).isEqualTo(NotDone.Reason.REFUSED);
        client.renewToken("old");
        var page = group.nextEvents("y", group.proposeStamped(X).join().index());
        RaftSession session = group.openSession().join();
        client.renewToken("new");
        session.propose(X).join();
        expired.set(true);
        assertThat(session.propose(Payload.of("y")).join().asLong()).isEqualTo(3);
        assertThat(failure(page)).isNull();
    }

    @Test
    void lateRefusalOfTheOldTokenFailsNoLaterCall() throws IOException {
        assertThat(callDuringARefusal("new")).isNull();
    }

    @Test
    void renewedTokenThatIsAlsoWrongIsRefused() throws IOException {
        assertThat(callDuringARefusal("wrong"))
                .isInstanceOfSatisfying(
                        NotDone.class,
                        e -> assertThat(e.reason()).isEqualTo(NotDone.Reason.REFUSED));
    }

    /** Renews the token while the host checks the old one, and returns the next call's failure. */
    private Throwable callDuringARefusal(String renewed) throws IOException {
        AtomicBoolean checking = new AtomicBoolean();
        CompletableFuture<Void> release = new CompletableFuture<>();
        Authorizer tokens =
                (caller, name, operation) -> {
                    checking.set(true);
                    release.join();
                    return caller.hasToken("new");
                };
        String seed = cluster.serve("n1", ClientServer.builder().authorizer(tokens));
        RaftClient client = cluster.client(seeded(seed).token("old"));
        try {
            var unused = client.group("g").propose(X);
            until(checking::get);
            client.renewToken(renewed);
            var later = client.group("g").propose(X);
            release.complete(null);
            return failure(later);
        } finally {
            release.complete(null);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingSubscriberGetsNoEventsAfterLosingItsRight(boolean byPolicy) throws IOException {
        GroupClient group = connect(once(Operation.SUBSCRIBE, byPolicy));
        long index = cluster.local("n1").proposeStamped(X).join().index();
        var page = group.nextEvents("", index);
        until(admitted::get);
        cluster.local("n1").propose(X).join();
        assertThat(reason(page)).isEqualTo(NotDone.Reason.REFUSED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitingReadGetsNoAnswerAfterLosingItsRight(boolean byPolicy) throws IOException {
        GroupClient group = connect(once(Operation.READ, byPolicy));
        long index = cluster.local("n1").proposeStamped(X).join().index();
        var read = group.read(Payload.EMPTY, ReadLevel.sequential(index + 1));
        until(admitted::get);
        cluster.local("n1").propose(X).join();
        assertThat(reason(read)).isEqualTo(NotDone.Reason.REFUSED);
    }

    @Test
    void everyAuthorizerChecksTheResponse() throws IOException {
        Authorizer open = (client, group, operation) -> true;
        GroupClient group = connect(open, once(Operation.READ, false), appending(""));
        assertThat(reason(group.read(Payload.EMPTY))).isEqualTo(NotDone.Reason.REFUSED);
        assertThat(admitted).isTrue();
    }

    @Test
    void failureOfAQueryIsWithheldToo() throws IOException {
        GroupClient group = connect(once(Operation.READ, false));
        assertThat(failure(group.read(Payload.of(-1L)))).hasMessageContaining("not authorized");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withheldResultIsNeverReportedAsNotDone(boolean byPolicy) throws IOException {
        GroupClient group = connect(once(Operation.PROPOSE, byPolicy));
        assertWithheld(group.propose(X));
    }

    @Test
    void resultInASessionIsWithheld() throws IOException {
        RaftSession session = connect(once(Operation.PROPOSE, true)).openSession().join();
        assertWithheld(session.propose(X));
    }

    @Test
    void everyAuthorizerApplies() throws IOException {
        String address =
                cluster.serve(
                        "n1",
                        ClientServer.builder()
                                .authorizer(TOKEN)
                                .authorizer((client, group, op) -> op == Operation.READ));
        GroupClient right = cluster.remote(seeded(address).token("right"));
        assertThat(failure(right.read(Payload.EMPTY))).isNull();
        assertThat(reason(right.propose(X))).isEqualTo(NotDone.Reason.REFUSED);
        assertThat(reason(cluster.remote(seeded(address).token("wrong")).read(Payload.EMPTY)))
                .isEqualTo(NotDone.Reason.REFUSED);
    }

    @Test
    void changeByOnePolicySurvivesTheOthers() throws IOException {
        long index = cluster.local("n1").proposeStamped(X).join().index();
        connect(appending(""), appending("1"), appending("1"), appending("")).propose(X).join();
        assertThat(cluster.local("n1").nextEvents("", index).join().batches())
                .extracting(batch -> batch.events().get(0).topic())
                .containsExactly("x1");
    }

    @Test
    void policiesThatChangeACommandDifferentlyDenyIt() throws IOException {
        assertThat(failure(connect(appending("1"), appending("2")).propose(X)))
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("different ways");
    }

    @Test
    void policyDecidesOnSessions() throws IOException {
        GroupClient group = connect(new Policy(() -> true, "", false).forAll());
        assertThat(reason(group.openSession())).isEqualTo(NotDone.Reason.REFUSED);
    }

    private void assertWithheld(CompletableFuture<?> proposal) {
        assertThat(failure(proposal))
                .isInstanceOf(OutcomeUnknown.class)
                .hasMessageContaining("not authorized");
        assertThat(applied()).isEqualTo(1);
    }

    private static Authorizer appending(String suffix) {
        return new Policy(() -> true, suffix, true).forAll();
    }

    private Authorizer once(Operation kind, boolean byPolicy) {
        if (byPolicy) {
            return new Policy(() -> !admitted.getAndSet(true), "", true).forAll();
        }
        // The server also asks about PROPOSE, before the others, when a client looks for the
        // leader.
        return (client, group, operation) ->
                operation != kind
                        || (kind == Operation.PROPOSE ? applied() == 0 : !admitted.getAndSet(true));
    }

    private long applied() {
        return cluster.local("n1").read(Payload.EMPTY).join().asLong();
    }

    private GroupClient connect(Authorizer... authorizers) throws IOException {
        ClientServer.Builder builder = ClientServer.builder();
        for (Authorizer authorizer : authorizers) {
            builder.authorizer(authorizer);
        }
        return cluster.remote(seeded(cluster.serve("n1", builder)));
    }
}
