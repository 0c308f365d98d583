package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.HeldBack;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.node.TypedCommand;
import dev.lockstep.raft.node.TypedEvents;
import dev.lockstep.raft.node.TypedQuery;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Calls that declare their results, decoded events, and which failures are worth a retry. */
@SuppressWarnings("SameNameButDifferent") // stored names must be equal
class TypedCallsTest {
    private static final Codecs<Change, Size, Result> CODECS =
            JsonCodecs.of(Change.class, Size.class, Result.class);
    private static final Codec<Added> EVENTS = JsonCodecs.ofEvents(Added.class);

    sealed interface Change {}

    record Add(String name) implements Change, TypedCommand<Added> {}

    record Size() implements TypedQuery<Total> {}

    sealed interface Result {}

    record Added(String name, int position) implements Result {}

    record Total(int names) implements Result {}

    record State(List<String> names) {}

    /** The same commands without the declarations. */
    interface Undeclared {
        sealed interface Change {}

        record Add(String name) implements Change {}
    }

    static final class Names extends JsonStateMachine<State, Change, Size, Result> {
        Names() {
            super(CODECS, State.class, new State(List.of()));
        }

        @Override
        protected void validateProposed(Change change) {
            if (change.equals(new Add("later"))) {
                throw new HeldBack("not yet");
            }
            if (change.equals(new Add(""))) {
                throw new IllegalArgumentException("the name is empty");
            }
        }

        @Override
        protected Result apply(Change change, Command entry, EventSink events) {
            return switch (change) {
                case Add(String name) -> {
                    state().names().add(name);
                    Added added = new Added(name, state().names().size());
                    events.publish(
                            "added/" + name,
                            name.equals("bad") ? Payload.of("{") : EVENTS.encode(added));
                    yield added;
                }
            };
        }

        @Override
        protected Result read(Size size) {
            return new Total(state().names().size());
        }
    }

    @AutoClose private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final ReplicatedGroup<Names> group = cluster.open("names", Names::new);
    private final RaftGroup follower = group.on(Faults.otherThan(cluster, group.leader()));
    private final TypedClient<Change, Size, Result> names = follower.typed(CODECS);

    @Test
    void everyKindOfCallReturnsTheDeclaredType() {
        assertThat(names.execute(new Add("a")).join().position()).isEqualTo(1);
        assertThat(names.executeStamped(new Add("b")).join().result().position()).isEqualTo(2);
        try (var session = names.renewingSession()) {
            assertThat(session.execute(new Add("c")).join().position()).isEqualTo(3);
            assertThat(session.executeStamped(new Add("d")).join().result().position())
                    .isEqualTo(4);
        }
        try (var session = follower.openSession().join()) {
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThat(names.executeOnce(session.id(), 1, 1, new Add("e")).join().position())
                        .isEqualTo(5);
            }
        }
        assertThat(names.query(new Size()).join().names()).isEqualTo(5);
        assertThat(names.queryStamped(new Size(), ReadLevel.LOCAL).join().result().names())
                .isEqualTo(5);
    }

    @Test
    void declarationChangesNoByte() {
        Codec<Undeclared.Change> plain =
                JsonCodecs.of(Undeclared.Change.class, Size.class, Result.class).commands();
        assertThat(CODECS.commands().encode(new Add("a")))
                .isEqualTo(plain.encode(new Undeclared.Add("a")));
        assertThat(CODECS.commands().commandSchema().description())
                .isEqualTo(plain.commandSchema().description());
    }

    @Test
    void subscriberGetsRecordsAndSkipsNoUndecodableEvent() {
        List<Added> seen = new ArrayList<>();
        Subscription subscription =
                follower.events(EVENTS)
                        .subscribe(
                                "added/", 0, Runnable::run, batch -> seen.addAll(batch.values()));
        long first = names.executeStamped(new Add("a")).join().index();
        long bad = names.executeStamped(new Add("bad")).join().index();
        names.execute(new Add("c")).join();

        assertThatThrownBy(() -> cluster.join(subscription.ended()))
                .hasMessageContaining("an event cannot be decoded");
        assertThat(seen).containsExactly(new Added("a", 1));
        assertThat(subscription.index()).isBetween(first, bad - 1);
        assertThat(failure(follower.events(EVENTS).next("", first)).isRetryable()).isFalse();
        assertThat(follower.events(EVENTS).next("", bad).join().batches().getFirst().events())
                .containsExactly(new TypedEvents.Event<>("added/c", new Added("c", 3)));
    }

    @Test
    void onlyFailuresThatCanPassAreRetryable() {
        assertThat(failure(names.execute(new Add(""))).isRetryable()).isFalse();
        assertThat(failure(names.execute(new Add("x".repeat(5 << 20)))))
                .returns(NotDone.Reason.TOO_LARGE, NotDone::reason)
                .returns(false, NotDone::isRetryable);
        assertThat(failure(follower.read(Payload.of("{"))).isRetryable()).isFalse();
        assertThat(failure(names.execute(new Add("later"))).isRetryable()).isTrue();
        assertThat(failure(group.onLeader().transferLeadership(NodeId.of("typo"))).isRetryable())
                .isFalse();
        assertThat(failure(follower.ensureLeader(NodeId.of("typo"))).isRetryable()).isFalse();
        NodeId self = follower.status().node();
        assertThat(failure(follower.transferLeadership(self)).isRetryable()).isTrue();
        cluster.isolate(self.value());
        cluster.waitUntil("the leader is forgotten", () -> follower.status().leader() == null);
        assertThat(
                        failure(
                                        follower.changeMembers(
                                                MembershipChange.builder()
                                                        .remove(self.value())
                                                        .build()))
                                .isRetryable())
                .isTrue();
        assertThat(failure(names.query(new Size())).isRetryable()).isTrue();
    }

    private NotDone failure(CompletableFuture<?> call) {
        return (NotDone) RaftException.in(cluster.join(call.handle((_, cause) -> cause)));
    }
}
