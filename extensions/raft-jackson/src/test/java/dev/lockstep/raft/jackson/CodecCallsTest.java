package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CodecCallsTest {
    record Items(List<String> names) {}

    record Result(Queue<String> names) {}

    /** An election during a pause would leave the outcome of a proposal unknown. */
    private static final RaftOptions STABLE_LEADER =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(5))
                    .heartbeatInterval(Duration.ofMillis(100))
                    .build();

    private final Map<String, Integer> calls = new ConcurrentHashMap<>();
    private final Codecs<Items, String, Result> json =
            JsonCodecs.of(Items.class, String.class, Result.class);
    private final Codecs<Items, String, Result> codecs =
            new Codecs<>(
                    counted("command", json.commands()),
                    json.queries(),
                    counted("result", json.results()));

    /** Keeps the last command. The result of an empty one cannot be encoded. */
    private final class Register extends JsonStateMachine<Items, Items, String, Result> {
        Register() {
            super(codecs, Items.class, new Items(List.of()));
        }

        @Override
        protected Result apply(Items items, Command entry, EventSink events) {
            setState(items);
            items.names().forEach(name -> events.publish(name, Payload.EMPTY));
            return items.names().isEmpty() ? new Result(new PriorityQueue<>()) : read("");
        }

        @Override
        protected Result read(String query) {
            return new Result(new ArrayDeque<>(state().names()));
        }
    }

    private <T> Codec<T> counted(String name, Codec<T> codec) {
        return Codec.of(
                value -> {
                    calls.merge("encode " + name, 1, Integer::sum);
                    return codec.encode(value);
                },
                payload -> {
                    calls.merge("decode " + name, 1, Integer::sum);
                    return codec.decode(payload);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void commandIsDecodedOnceForValidationAndOncePerReplica(boolean inSession) {
        // A simulated cluster encodes every result, to compare them.
        try (RaftCluster cluster = RaftCluster.real(3).options(STABLE_LEADER)) {
            var group = cluster.open("items", () -> new Register());
            Items items = new Items(List.of("a"));
            for (String node : cluster.nodes()) {
                var client = group.on(node).typed(codecs);
                calls.clear();
                (inSession ? client.renewingSession().propose(items) : client.propose(items))
                        .join();
                cluster.nodes().forEach(each -> group.on(each).awaitReady().join());
                assertThat(calls)
                        .containsEntry("encode command", 1)
                        .containsEntry("decode command", 4)
                        .containsEntry("encode result", inSession ? 3 : 1)
                        .containsEntry("decode result", 1);
            }
        }
    }

    @Test
    void replicasThatEncodeNoResultPublishTheEvents() {
        try (RaftCluster cluster = RaftCluster.real(3).options(STABLE_LEADER)) {
            var group = cluster.open("items", () -> new Register());
            for (String node : cluster.nodes()) {
                CompletableFuture<EventBatch> first = new CompletableFuture<>();
                var unused = group.on(node).subscribe(node, 0, first::complete);
                group.on(node).typed(codecs).propose(new Items(List.of(node))).join();
                assertThat(first)
                        .succeedsWithin(Duration.ofSeconds(10))
                        .extracting(EventBatch::events)
                        .isEqualTo(List.of(new PublishedEvent(node, Payload.EMPTY)));
            }
        }
    }

    @Test
    void commandsInAndOutsideASessionGetTheirOwnResultsInOneBatch() {
        try (RaftCluster cluster = RaftCluster.real(1)) {
            var client = cluster.open("items", () -> new Register()).onLeader().typed(codecs);
            var session = client.renewingSession();
            List<CompletableFuture<Result>> results = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                Items items = new Items(List.of("item" + i));
                results.add(i % 2 == 0 ? client.propose(items) : session.propose(items));
            }
            for (int i = 0; i < results.size(); i++) {
                assertThat(results.get(i).join().names()).containsExactly("item" + i);
            }
        }
    }

    @Test
    void callerSharesNoObjectWithAReplica() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group = cluster.open("items", () -> new Register());
            List<String> names = new ArrayList<>(List.of("a"));
            var call = group.onLeader().typed(codecs).propose(new Items(names));
            names.add("b");
            call.join();
            for (String node : cluster.nodes()) {
                assertThat(group.on(node).typed(codecs).read("").join().names())
                        .containsExactly("a");
            }
        }
    }

    @Test
    void resultThatCannotBeEncodedFailsOnlyItsCall() {
        try (RaftCluster cluster = RaftCluster.real(3).options(STABLE_LEADER)) {
            var group = cluster.open("items", () -> new Register());
            for (String node : cluster.nodes()) {
                var client = group.on(node).typed(codecs);
                assertThat(client.propose(new Items(List.of(node))).join().names())
                        .containsExactly(node);

                assertThatThrownBy(client.propose(new Items(List.of()))::join)
                        .hasCauseInstanceOf(OutcomeUnknown.class)
                        .hasMessageContaining("was applied")
                        .hasMessageContaining("cannot encode");

                for (String reader : cluster.nodes()) {
                    assertThat(group.on(reader).typed(codecs).read("").join().names()).isEmpty();
                }
            }
        }
    }

    @Test
    void noReplicaContinuesPastASessionResultThatCannotBeStored() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group = cluster.open("items", () -> new Register());
            var replicas = cluster.nodes().stream().map(group::on).toList();
            var call =
                    group.onLeader().typed(codecs).renewingSession().propose(new Items(List.of()));
            assertThatThrownBy(call::join).hasCauseInstanceOf(OutcomeUnknown.class);
            cluster.pass(Duration.ofSeconds(10));
            assertThat(replicas)
                    .filteredOn(replica -> replica.status().fault() != null)
                    .hasSizeGreaterThanOrEqualTo(2) // the third may never learn of the commit
                    .hasSize(calls.get("decode command") - 1) // all that applied it
                    .allSatisfy(
                            replica ->
                                    assertThat(replica.status().fault().toString())
                                            .contains("cannot encode"));
        }
    }
}
