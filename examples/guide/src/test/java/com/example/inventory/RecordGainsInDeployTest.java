package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.StateMachineFixture;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks each cell of the table "What a record may gain" in the guide to typed state machines. A
 * test is a row, and a {@link Gain} a column. Hosts n1 and n2 run the new release, and n3 the old.
 */
@Timeout(120)
@SuppressWarnings("SameNameButDifferent") // releases share their stored names
class RecordGainsInDeployTest {
    private static final Old.Value OLD_VALUE = new Old.Plain(Old.Size.SMALL);
    private static final New.Value NEW_VALUE = new New.Plain(New.Size.SMALL, Optional.empty());

    enum Gain {
        COMPONENT(new New.Plain(New.Size.SMALL, Optional.of(7L))),
        CONSTANT(new New.Plain(New.Size.LARGE, Optional.empty())),
        SUBTYPE(new New.Fancy());

        @SuppressWarnings("ImmutableEnumChecker") // both subtypes are records of values
        final New.Value value;

        Gain(New.Value value) {
            this.value = value;
        }
    }

    /** {@code Put} stores and publishes its value, and {@code Ask} has a result of each release. */
    static final class Old extends JsonStateMachine<Old.State, Old.Call, Old.Call, Old.Value> {
        enum Size {
            SMALL
        }

        sealed interface Value {}

        record Plain(Size size) implements Value {}

        sealed interface Call {}

        record Put(Value value) implements Call {}

        record Ask(Gain gain) implements Call {}

        record State(List<Value> values) {}

        static final Codecs<Call, Call, Value> CODECS =
                JsonCodecs.of(Call.class, Call.class, Value.class);
        static final Codec<Value> EVENTS = JsonCodecs.ofEvents(Value.class);

        Old() {
            super(CODECS, State.class, new State(List.of()));
        }

        @Override
        protected Value apply(Call call, Command entry, EventSink events) {
            if (call instanceof Put put) {
                state().values().add(put.value());
                events.publish("put", EVENTS.encode(put.value()));
            }
            return read(call);
        }

        @Override
        protected Value read(Call call) {
            return OLD_VALUE;
        }
    }

    static final class New extends JsonStateMachine<New.State, New.Call, New.Call, New.Value> {
        enum Size {
            SMALL,
            LARGE
        }

        sealed interface Value {}

        record Plain(Size size, Optional<Long> extra) implements Value {}

        record Fancy() implements Value {}

        sealed interface Call {}

        record Put(Value value) implements Call {}

        record Ask(Gain gain) implements Call {}

        record State(List<Value> values) {}

        static final Codecs<Call, Call, Value> CODECS =
                JsonCodecs.of(Call.class, Call.class, Value.class);
        static final Codec<Value> EVENTS = JsonCodecs.ofEvents(Value.class);

        New() {
            super(CODECS, State.class, new State(List.of()));
        }

        @Override
        protected Value apply(Call call, Command entry, EventSink events) {
            if (call instanceof Put put) {
                state().values().add(put.value());
                events.publish("put", EVENTS.encode(put.value()));
            }
            return read(call);
        }

        @Override
        protected Value read(Call call) {
            return call instanceof Ask ask ? ask.gain().value : NEW_VALUE;
        }
    }

    private final RaftCluster cluster = RaftCluster.real(3);
    private final Map<String, ClientServer> servers = new HashMap<>();
    private final List<RaftClient> clients = new ArrayList<>();
    private ReplicatedGroup<StateMachine> group;
    private boolean startsOld;

    @BeforeEach
    void startMixedCluster() throws IOException {
        // An election during a pause would leave the outcome of a proposal unknown.
        cluster.options(
                RaftOptions.defaults()
                        .with()
                        .electionTimeout(Duration.ofSeconds(5))
                        .heartbeatInterval(Duration.ofMillis(100))
                        .build());
        group = cluster.open("values", () -> startsOld ? new Old() : new New());
        for (String node : cluster.nodes()) {
            group.on(node).awaitReady().join();
            serve(node);
        }
        lead("n1");
        restartN3(true);
    }

    @AfterEach
    void close() {
        clients.forEach(RaftClient::close);
        servers.values().forEach(ClientServer::close);
        cluster.close();
    }

    @Test
    void commandIsHeldBackUntilTheLastHostIsUpgraded() throws IOException {
        GroupClient remote = remote("n1");
        assertOldCallersWork(remote);
        for (Gain gain : Gain.values()) {
            assertHeldBack(group.on("n1"), gain);
            assertHeldBack(remote, gain);
        }
        upgradeLastHost();
        for (Gain gain : Gain.values()) {
            assertThat(put(remote, gain).join()).isEqualTo(NEW_VALUE);
        }
        assertOldCallersWork(remote);
    }

    @Test
    void queryFailsOnlyOnAnOldHost() {
        assertOldCallersWork(remote("n1"));
        for (Gain gain : Gain.values()) {
            assertThat(group.on("n1").typed(New.CODECS).read(new New.Put(gain.value)).join())
                    .isEqualTo(NEW_VALUE);
        }
        lead("n3");
        for (GroupClient caller : List.of(group.on("n3"), remote("n3"))) {
            for (Gain gain : Gain.values()) {
                assertQueryFails(caller.typed(New.CODECS).read(new New.Put(gain.value)));
            }
        }
    }

    @Test
    void resultMayGainAComponentButNoConstantOrSubtype() {
        GroupClient remote = remote("n1");
        for (GroupClient caller : List.of(group.on("n3"), remote)) {
            var old = caller.typed(Old.CODECS);
            assertThat(old.propose(new Old.Ask(Gain.COMPONENT)).join()).isEqualTo(OLD_VALUE);
            assertThat(old.read(new Old.Ask(Gain.COMPONENT)).join()).isEqualTo(OLD_VALUE);
            try (var session = old.renewingSession()) {
                assertThat(session.propose(new Old.Ask(Gain.COMPONENT)).join())
                        .isEqualTo(OLD_VALUE);
            }
            for (Gain gain : List.of(Gain.CONSTANT, Gain.SUBTYPE)) {
                assertThatThrownBy(old.propose(new Old.Ask(gain))::join)
                        .hasCauseInstanceOf(OutcomeUnknown.class);
            }
        }
        for (Gain gain : List.of(Gain.CONSTANT, Gain.SUBTYPE)) {
            assertQueryFails(remote.typed(Old.CODECS).read(new Old.Ask(gain)));
        }
        lead("n3");
        assertThat(group.on("n1").typed(New.CODECS).propose(new New.Ask(Gain.COMPONENT)).join())
                .isEqualTo(NEW_VALUE);
    }

    @Test
    void eventOfANewCommandReachesAnOldSubscriberOnlyWithANewComponent() throws IOException {
        GroupClient remote = remote("n1");
        for (GroupClient subscriber : List.of(group.on("n3"), remote)) {
            Payload event = eventOf(subscriber, NEW_VALUE);
            assertThat(Old.EVENTS.decode(event)).isEqualTo(OLD_VALUE);
        }
        for (Gain gain : Gain.values()) {
            assertHeldBack(remote, gain); // so no old host meets the event
        }
        upgradeLastHost();
        for (Gain gain : Gain.values()) {
            Payload event = eventOf(remote, gain.value);
            if (gain == Gain.COMPONENT) {
                assertThat(Old.EVENTS.decode(event)).isEqualTo(OLD_VALUE);
            } else {
                assertThatThrownBy(() -> Old.EVENTS.decode(event))
                        .hasMessageContaining("upgrade this process");
            }
            assertThatThrownBy(() -> JsonCodecs.of(Old.Value.class).decode(event))
                    .hasMessageContaining("upgrade this process");
        }
    }

    @Test
    void stateThatANewCommandHasFilledEndsRollback() throws IOException {
        GroupClient remote = remote("n1");
        assertOldCallersWork(remote);
        upgradeLastHost();
        group.on("n3").snapshot().join();
        restartN3(true); // restores the new release's snapshot
        assertOldCallersWork(remote);

        for (Gain gain : Gain.values()) {
            assertHeldBack(remote, gain);
            List<StateMachine> releases = new ArrayList<>(List.of(new New(), new Old()));
            var rollback = StateMachineFixture.of(() -> releases.remove(0), New.CODECS);
            rollback.apply(new New.Put(gain.value));
            assertThatThrownBy(rollback::restoreFromSnapshot)
                    .hasMessageContaining("upgrade this process");
        }
    }

    private void assertOldCallersWork(GroupClient remote) {
        for (GroupClient caller : List.of(group.on("n3"), remote)) {
            var old = caller.typed(Old.CODECS);
            assertThat(old.propose(new Old.Put(OLD_VALUE)).join()).isEqualTo(OLD_VALUE);
            assertThat(old.read(new Old.Put(OLD_VALUE)).join()).isEqualTo(OLD_VALUE);
        }
    }

    private static void assertHeldBack(GroupClient caller, Gain gain) {
        assertThatThrownBy(put(caller, gain)::join).hasCauseInstanceOf(HeldBack.class);
    }

    private static void assertQueryFails(CompletableFuture<?> read) {
        assertThatThrownBy(read::join)
                .cause()
                .isInstanceOfSatisfying(
                        NotDone.class,
                        e -> assertThat(e.reason()).isEqualTo(NotDone.Reason.QUERY_FAILED));
    }

    private static CompletableFuture<New.Value> put(GroupClient caller, Gain gain) {
        return caller.typed(New.CODECS).propose(new New.Put(gain.value));
    }

    private Payload eventOf(GroupClient subscriber, New.Value value) {
        Payload query = Old.CODECS.queries().encode(new Old.Put(OLD_VALUE));
        long index = subscriber.readStamped(query, ReadLevel.LINEARIZABLE).join().index();
        CompletableFuture<Payload> event = new CompletableFuture<>();
        var subscription =
                subscriber.subscribe(
                        "put", index, batch -> event.complete(batch.events().get(0).data()));
        try (subscription) {
            group.on("n1").typed(New.CODECS).propose(new New.Put(value)).join();
            return event.join();
        }
    }

    private void upgradeLastHost() throws IOException {
        restartN3(false);
    }

    private void restartN3(boolean old) throws IOException {
        servers.remove("n3").close();
        cluster.stop("n3");
        startsOld = old;
        cluster.start("n3");
        group.on("n3").awaitReady().join();
        serve("n3");
        group.on("n3")
                .typed(Old.CODECS)
                .propose(new Old.Put(OLD_VALUE))
                .join(); // the leader has heard of it
    }

    private void serve(String node) throws IOException {
        servers.put(node, ClientServer.builder().listen("127.0.0.1:0").start(cluster.host(node)));
    }

    private GroupClient remote(String seed) {
        RaftClient client =
                RaftClient.builder().cluster("test").seeds(servers.get(seed).address()).build();
        clients.add(client);
        return client.group("values");
    }

    private void lead(String node) {
        if (!group.leader().equals(node)) {
            group.onLeader().transferLeadership(NodeId.of(node)).join();
        }
    }
}
