package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Replay;
import dev.lockstep.raft.storage.tools.ReplayDifference.Kind;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replay names the path that differs after a halt, and between two releases. */
@Timeout(120)
class ReplayDifferenceTest {
    record Add(String item) {}

    record Old(Map<String, Integer> stock) {}

    record New(Map<String, String> notes, Map<String, Integer> stock) {}

    private static final Codecs<Add, String, Integer> CODECS =
            JsonCodecs.of(Add.class, String.class, Integer.class);

    private static final class OldStock extends JsonStateMachine<Old, Add, String, Integer> {
        OldStock() {
            super(CODECS, Old.class, new Old(Map.of()));
        }

        @Override
        protected Integer apply(Add add, Command entry, EventSink events) {
            return state().stock().merge(add.item(), 1, Integer::sum);
        }

        @Override
        protected Integer read(String item) {
            return state().stock().computeIfAbsent(item, absent -> 0); // the bug
        }
    }

    /** Writes the same results with other bytes. */
    private static final Codecs<Add, String, Integer> NEW_CODECS =
            new Codecs<>(
                    CODECS.commands(),
                    CODECS.queries(),
                    Codec.of(
                            count -> Payload.wrap((" " + count).getBytes(StandardCharsets.UTF_8)),
                            CODECS.results()::decode));

    private enum Bug {
        NONE,
        OLD_PART,
        NEW_PART,
        RESULT,
        RESTORE
    }

    private static final class NewStock extends JsonStateMachine<New, Add, String, Integer> {
        private final Bug bug;

        NewStock(Bug bug) {
            super(NEW_CODECS, New.class, new New(new TreeMap<>(), Map.of()));
            this.bug = bug;
        }

        @Override
        protected Integer apply(Add add, Command entry, EventSink events) {
            if (add.item().equals("pear") && bug == Bug.OLD_PART) {
                state().stock().remove("apple");
            } else if (add.item().equals("pear") && bug == Bug.NEW_PART) {
                state().notes().put("pear", "ripe");
            } else if (add.item().equals("pear") && bug == Bug.RESULT) {
                return -state().stock().merge("pear", 1, Integer::sum);
            }
            return state().stock().merge(add.item(), 1, Integer::sum);
        }

        @Override
        protected Integer read(String item) {
            return state().stock().getOrDefault(item, 0);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            super.restore(in);
            if (bug == Bug.RESTORE) {
                state().stock().remove("pear");
            }
        }
    }

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path root;

    @Test
    @Tag("slow")
    void haltedReplicaKeepsWhatAQueryChanged() throws IOException {
        String[] peers = {ports.next("n1"), ports.next("n2"), ports.next("n3")};
        try (RaftHost n1 = start("n1", peers);
                RaftHost n2 = start("n2", peers);
                RaftHost n3 = start("n3", peers)) {
            RaftGroup healthy = n1.open("stock", new OldStock());
            n2.open("stock", new OldStock());
            RaftGroup wrong = n3.open("stock", new OldStock());
            wrong.typed(CODECS).read("plum").join();
            var unused = healthy.typed(CODECS).propose(new Add("apple"));
            Fault fault = await().forever().until(() -> wrong.status().fault(), Objects::nonNull);
            assertThat(fault.code()).isEqualTo(Fault.Code.STATE_DIVERGED);
        }
        try (var n1 = data("n1").open(OldStock::new, CODECS);
                var n3 = data("n3").open(OldStock::new, CODECS);
                var again = data("n3").open(OldStock::new, CODECS)) {
            assertThat(n3.index()).as("the kept state is not a snapshot").isZero();
            var found = n1.firstDifference(n3).orElseThrow();
            assertThat(found.kind()).isEqualTo(Kind.SNAPSHOT);
            assertThat(found.description())
                    .contains(
                            "Old.stock[\"plum\"]",
                            "the diverged state in " + root.resolve("n3") + ": 0");
            assertThat(n3.firstDifference(n1)).contains(found);
            assertThat(n3.firstDifference(again).orElseThrow().description()).contains("plum");
        }
    }

    @Test
    void releasesWithDifferentStateTypesDifferOnlyInABug() throws IOException {
        try (RaftHost host = start("n1", ports.next("n1"))) {
            RaftGroup group = host.open("stock", new OldStock());
            for (String item : new String[] {"apple", "pear", "plum"}) {
                group.typed(CODECS).propose(new Add(item)).join();
            }
            group.snapshot().join();
        }
        Map<Bug, String> expected =
                Map.of(
                        Bug.RESULT,
                        "has -1",
                        Bug.OLD_PART,
                        ".stock[\"apple\"]",
                        Bug.NEW_PART,
                        ".notes[\"pear\"]",
                        Bug.RESTORE,
                        ".stock[\"pear\"]");
        for (Bug bug : Bug.values()) {
            try (var old = data("n1").open(OldStock::new, CODECS);
                    var next = data("n1").open(() -> new NewStock(bug), NEW_CODECS)) {
                for (var found : List.of(old.firstDifference(next), next.firstDifference(old))) {
                    if (bug == Bug.NONE) {
                        assertThat(found).isEmpty();
                    } else {
                        assertThat(found.orElseThrow().toString())
                                .contains("Add[item=pear]", expected.get(bug));
                    }
                }
            }
        }
    }

    interface Brief {
        record Receipt(String item) {}
    }

    interface Full {
        record Receipt(String item, String note) {}
    }

    private static final class Receipts<R> extends JsonStateMachine<Old, Add, String, R> {
        private final R result;

        Receipts(Codecs<Add, String, R> codecs, R result) {
            super(codecs, Old.class, new Old(Map.of()));
            this.result = result;
        }

        @Override
        protected R apply(Add add, Command entry, EventSink events) {
            return result;
        }

        @Override
        protected R read(String item) {
            return result;
        }
    }

    @Test
    void componentThatOneReleaseSkipsIsStillADifference() throws IOException {
        try (RaftHost host = start("n1", ports.next("n1"))) {
            host.open("stock", new OldStock()).typed(CODECS).propose(new Add("apple")).join();
        }
        var brief = JsonCodecs.of(Add.class, String.class, Brief.Receipt.class);
        var full = JsonCodecs.of(Add.class, String.class, Full.Receipt.class);
        try (var old =
                        data("n1")
                                .open(
                                        () -> new Receipts<>(brief, new Brief.Receipt("apple")),
                                        brief);
                var next =
                        data("n1")
                                .open(
                                        () ->
                                                new Receipts<>(
                                                        full, new Full.Receipt("apple", "ripe")),
                                        full)) {
            assertThat(old.firstDifference(next).orElseThrow().description()).contains("ripe");
        }
    }

    private Replay.Builder data(String node) {
        return Replay.of(root.resolve(node), "stock");
    }

    private RaftHost start(String node, String... peers) throws IOException {
        ports.letHostsListen();
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(peers)
                .storage(FileStorage.in(root.resolve(node)).withSegmentBytes(1 << 20))
                .transport(NettyTransport.plaintext())
                .start();
    }
}
