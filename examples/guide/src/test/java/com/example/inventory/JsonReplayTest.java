package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Replay;
import dev.lockstep.raft.storage.tools.ReplayDifference.Kind;
import dev.lockstep.raft.storage.tools.ReplayException;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class JsonReplayTest {
    record Sell(int seat, String buyer) {}

    record Sold(int seats) {}

    record State(Map<Integer, String> buyers) {}

    private static final Codecs<Sell, Sold, Sold> CODECS =
            JsonCodecs.of(Sell.class, Sold.class, Sold.class);

    /** An election during a pause would leave the outcome of a proposal unknown. */
    private static final RaftOptions STABLE_LEADER =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofSeconds(5))
                    .heartbeatInterval(Duration.ofMillis(100))
                    .build();

    private static final class Seats extends JsonStateMachine<State, Sell, Sold, Sold> {
        private final UnaryOperator<String> spelling;

        Seats() {
            this(buyer -> buyer);
        }

        Seats(UnaryOperator<String> spelling) {
            super(CODECS, State.class, new State(Map.of()));
            this.spelling = spelling;
        }

        @Override
        protected Sold apply(Sell sell, Command entry, EventSink events) {
            state().buyers().put(sell.seat(), spelling.apply(sell.buyer()));
            return new Sold(state().buyers().size());
        }

        @Override
        protected Sold read(Sold unused) {
            return new Sold(state().buyers().size());
        }
    }

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path root;

    @Test
    void decodesCommandsAndFindsWhereTwoReplicasDiffer() throws IOException {
        String[] peers = {ports.next("n1"), ports.next("n2")};
        try (RaftHost n1 = start("n1", peers);
                RaftHost n2 = start("n2", peers)) {
            RaftGroup first = n1.open("seats", new Seats());
            RaftGroup second = n2.open("seats", new Seats());
            sell(second, 30, "Ann").join();
            sell(second, 7, "Bob").join();
            // A follower may return a result before it has applied the command itself.
            second.read(CODECS.queries().encode(new Sold(0))).join();
            second.snapshot().join();
            sell(first, 12, "Eve").join();
            sell(first, 1, "Joe").join();
        }
        try (var n1 = data("n1").open(Seats::new, CODECS);
                var n2 = data("n2").open(Seats::new, CODECS);
                var wrong = data("n2").open(() -> new Seats(b -> b.replace('v', 'w')), CODECS)) {
            var step = n2.next();
            assertThat(step.command()).isEqualTo(new Sell(12, "Eve"));
            assertThat(step.result()).isEqualTo(new Sold(3));
            assertThat(n1.firstDifference(n2)).isEmpty();

            var found = n1.firstDifference(wrong).orElseThrow();
            assertThat(found.kind()).isEqualTo(Kind.STATE);
            assertThat(found.index()).isEqualTo(step.index());
            assertThat(found.step().command()).isEqualTo(step.command());
            assertThat(found.description()).contains("the state hashes differ", "Eve", "Ewe");
        }
    }

    @Test
    void faultNamesTheOneCommandOfABatchThatFailed() throws IOException {
        UnaryOperator<String> bug = buyer -> buyer.substring(0, 1);
        Fault fault;
        try (RaftHost host = start("n1", ports.next("n1"))) {
            RaftGroup group = host.open("seats", new Seats(bug));
            sell(group, 0, "Ann").join();
            for (int seat = 1; seat < 100; seat++) {
                var unused = sell(group, seat, seat == 50 ? "" : "Bob");
            }
            fault = await().until(() -> group.status().fault(), Objects::nonNull);
        }
        try (var broken = data("n1").open(() -> new Seats(bug), CODECS);
                var fixed = data("n1").open(Seats::new, CODECS)) {
            assertThatThrownBy(() -> broken.runTo(broken.lastIndex()))
                    .isInstanceOf(ReplayException.class)
                    .hasMessageContaining("Sell[seat=50, buyer=]");
            long failed = broken.index() + 1;
            assertThat(fault.message()).contains("runTo(" + failed + ")");
            fixed.runTo(failed);
            assertThat(fixed.query(new Sold(0))).isEqualTo(new Sold(51));
        }
    }

    private static CompletableFuture<Payload> sell(RaftGroup group, int seat, String buyer) {
        return group.propose(CODECS.commands().encode(new Sell(seat, buyer)));
    }

    private Replay.Builder data(String node) {
        return Replay.of(root.resolve(node), "seats");
    }

    private RaftHost start(String node, String... peers) throws IOException {
        ports.letHostsListen();
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(peers)
                .storage(FileStorage.in(root.resolve(node)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.plaintext())
                .options(STABLE_LEADER)
                .start();
    }
}
