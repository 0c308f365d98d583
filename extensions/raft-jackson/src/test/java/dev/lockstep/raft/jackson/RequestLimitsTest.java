package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** A host refuses the requests that are costly to decode. */
class RequestLimitsTest {
    record Pay(BigDecimal amount, List<Pay> more) {}

    private static final Codec<Pay> JSON = JsonCodecs.of(Pay.class);
    private static final Codec<Pay> WRAPPED = Codec.of(JSON::encode, JSON::decode);

    private static Payload pay(String amount, int depth) {
        Pay pay = new Pay(new BigDecimal(amount), List.of());
        for (int level = 2; level < depth; level += 2) {
            pay = new Pay(BigDecimal.ONE, List.of(pay));
        }
        return JSON.encode(pay);
    }

    private static void assertLimited(StateMachine machine, boolean queriesToo) {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            RaftGroup group = cluster.host("n1").open("g", List.of(NodeId.of("n1")), machine);
            for (Payload beyond :
                    List.of(
                            pay("1E+999999999", 2),
                            pay("1E-1001", 2),
                            pay("1".repeat(1001), 2),
                            Payload.of(
                                    pay("7", 100)
                                            .asString()
                                            .replace("7", "1,\"more\":[{\"amount\":1}]")))) {
                assertThatThrownBy(group.propose(beyond)::join)
                        .hasMessageContaining("refused the command");
                assertThatThrownBy(() -> JSON.commandSchema().decode(beyond))
                        .hasMessageContaining("cannot decode");
                if (queriesToo) {
                    assertThatThrownBy(group.read(beyond)::join)
                            .hasStackTraceContaining("cannot decode");
                }
                assertThat(JSON.decode(beyond)).as("as a row").isNotNull();
            }
            for (Payload within : List.of(pay("1E-1000", 100), pay("1".repeat(1000), 2))) {
                assertThat(group.propose(within).join()).isEqualTo(within);
            }
        }
    }

    @Test
    void limitsApplyThroughAWrappedCodec() {
        assertLimited(
                new JsonStateMachine<String, Pay, Pay, Pay>(
                        new Codecs<>(WRAPPED, WRAPPED, WRAPPED), String.class, "") {
                    @Override
                    protected Pay apply(Pay command, Command entry, EventSink events) {
                        return command;
                    }

                    @Override
                    protected Pay read(Pay query) {
                        return query;
                    }
                },
                true);
    }

    @Test
    void stateMachineThatDecodesLateRefusesTheSameRequests() {
        StateMachine machine =
                new StateMachine() {
                    @Override
                    public Payload apply(Command command) {
                        return query(command.payload());
                    }

                    @Override
                    public Payload query(Payload request) {
                        try {
                            return JSON.encode(
                                    JSON.decode(request.from(request.byteAt(0) == '#' ? 1 : 0)));
                        } catch (IllegalArgumentException e) {
                            return Payload.of("invalid");
                        }
                    }

                    @Override
                    public SnapshotSource snapshot() {
                        return out -> {};
                    }

                    @Override
                    public void restore(DataInputStream in) {}
                };
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            RaftGroup group = cluster.host("n1").open("g", List.of(NodeId.of("n1")), machine);
            Payload hostile = Payload.of("#" + pay("1E+999999999", 2).asString());

            assertThat(group.propose(hostile).join().asString()).isEqualTo("invalid");
            assertThat(group.read(hostile.from(1)).join().asString()).isEqualTo("invalid");
            assertThat(JSON.decode(hostile.from(1)).amount().scale()).isEqualTo(-999999999);
        }
    }

    @Test
    void limitsApplyToTheValidationOfAnUntypedStateMachine() {
        assertLimited(
                new StateMachine() {
                    @Override
                    public void validateProposal(Payload command) {
                        Pay unused = JSON.decode(command);
                    }

                    @Override
                    public Payload apply(Command command) {
                        return command.payload();
                    }

                    @Override
                    public Payload query(Payload query) {
                        return query;
                    }

                    @Override
                    public SnapshotSource snapshot() {
                        return out -> {};
                    }

                    @Override
                    public void restore(DataInputStream in) {}
                },
                false);
    }

    @Test
    void applicationAppliesTheLimitsToItsOwnInputOnRequest() {
        Codecs<Pay, Pay, Pay> codecs = JsonCodecs.of(Pay.class, Pay.class, Pay.class);
        for (Codec<Pay> codec : List.of(codecs.commands(), codecs.queries(), JSON, WRAPPED)) {
            for (String amount : List.of("1E+99999999", "1E-1001", "1".repeat(1001))) {
                Payload beyond = pay(amount, 2);

                assertThatThrownBy(() -> JsonCodecs.decodeUntrusted(codec, beyond))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining("cannot decode");
                assertThat(codec.decode(beyond).amount()).isEqualTo(new BigDecimal(amount));
            }
            for (Payload within : List.of(pay("1E-1000", 100), pay("1".repeat(1000), 2))) {
                assertThat(codec.encode(JsonCodecs.decodeUntrusted(codec, within)))
                        .isEqualTo(within);
            }
        }
    }

    @Test
    void restoreReadsEveryNumberWithTheCommandCodecOnAnyThread() {
        for (BigDecimal amount :
                List.of(
                        new BigDecimal("1.000136986301").pow(90),
                        new BigDecimal("1000136986301").pow(90),
                        new BigDecimal("1E-99999999"))) {
            Payload stored = JSON.encode(new Pay(amount, List.of()));

            assertRestored(stored, Runnable::run);
            assertRestored(stored, task -> new Thread(task).start());
        }
    }

    private static void assertRestored(Payload stored, Executor decoder) {
        Codec<Pay> commands = JsonCodecs.of(Pay.class, Pay.class, Pay.class).commands();
        class Holder implements StateMachine {
            private Payload restored = Payload.EMPTY;

            @Override
            public Payload apply(Command command) {
                return Payload.EMPTY;
            }

            @Override
            public Payload query(Payload query) {
                return restored;
            }

            @Override
            public SnapshotSource snapshot() {
                return out -> out.write(stored.toByteArray());
            }

            @Override
            public void restore(DataInputStream in) throws IOException {
                restored =
                        CompletableFuture.completedFuture(Payload.wrap(in.readAllBytes()))
                                .thenApplyAsync(commands::decode, decoder)
                                .thenApply(commands::encode)
                                .join();
            }
        }
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            RaftGroup group = cluster.host("n1").open("g", List.of(NodeId.of("n1")), new Holder());
            group.propose(Payload.EMPTY).join();
            group.snapshot().join();
            group.close();
            group.stopped().join();

            group = cluster.host("n1").open("g", List.of(NodeId.of("n1")), new Holder());

            assertThat(group.read(Payload.EMPTY).join()).isEqualTo(stored);
        }
    }
}
