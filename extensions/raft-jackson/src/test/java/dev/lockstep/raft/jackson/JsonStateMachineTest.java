package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Checks, among other things, that a JSON state machine replicates its state. */
class JsonStateMachineTest {
    record Join(String room, String user) {}

    record Rooms(Map<String, Set<String>> users, long joins) {}

    /** Its results depend on the order of both a plain map and the linked sets inside it. */
    static final class Lobby extends JsonStateMachine<Rooms, Join, String, String> {
        static final Codecs<Join, String, String> CODECS =
                JsonCodecs.of(Join.class, String.class, String.class);

        Lobby() {
            super(CODECS, Rooms.class, new Rooms(Map.of(), 0));
        }

        @Override
        protected String apply(Join join, Command entry, EventSink events) {
            state().users()
                    .computeIfAbsent(join.room(), room -> new LinkedHashSet<>())
                    .add(join.user());
            setState(new Rooms(state().users(), state().joins() + 1));
            return read("");
        }

        @Override
        protected String read(String query) {
            return state().toString();
        }
    }

    static final class Holder<S> extends JsonStateMachine<S, Join, String, String> {
        Holder(Class<S> type, S initial) {
            super(Lobby.CODECS, type, initial);
        }

        @Override
        protected String apply(Join join, Command entry, EventSink events) {
            throw new UnsupportedOperationException();
        }

        @Override
        protected String read(String query) {
            throw new UnsupportedOperationException();
        }
    }

    private static String text(SnapshotSource snapshot) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        snapshot.writeTo(new DataOutputStream(bytes));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private static void restore(Holder<?> machine, String snapshot) throws IOException {
        machine.restore(
                new DataInputStream(
                        new ByteArrayInputStream(snapshot.getBytes(StandardCharsets.UTF_8))));
    }

    @Test
    void survivesRandomFaults() {
        RaftSimulation.of(Lobby::new)
                .commands(
                        Lobby.CODECS,
                        random -> new Join("r" + random.nextInt(0, 3), "u" + random.nextInt(0, 9)))
                .questions(Lobby.CODECS, random -> "")
                .compareStates(Lobby.class, lobby -> lobby.read(""))
                .compareSnapshots()
                .run(1);
    }

    @Test
    void unknownComponentIsRefusedBeforeTheLog() {
        try (RaftCluster cluster = RaftCluster.simulated(3, 1)) {
            var group = cluster.open("lobby", Lobby::new).onLeader();
            Payload newer = Payload.of("{\"Join\":{\"room\":\"r\",\"user\":\"u\",\"vip\":true}}");
            assertThatThrownBy(() -> group.propose(newer).join())
                    .cause()
                    .isInstanceOf(NotDone.class)
                    .hasMessageContaining("has no component \"vip\"");
            assertThat(group.typed(Lobby.CODECS).propose(new Join("r", "v")).join())
                    .isEqualTo("Rooms[users={r=[v]}, joins=1]");
        }
    }

    @Test
    void restoredCollectionsKeepTheirOrder() throws IOException {
        Holder<Rooms> machine = new Holder<>(Rooms.class, new Rooms(new HashMap<>(), 0));
        Map<String, Set<String>> users = machine.state().users();
        users.put("view", Collections.unmodifiableSet(new LinkedHashSet<>(List.of("z", "a"))));
        users.put("sorted", new TreeSet<>(List.of("z", "a")));
        users.put("hash", new HashSet<>(List.of("z", "a")));
        users.put("empty", new LinkedHashSet<>());
        users.put(null, null);
        String snapshot = text(machine.snapshot());
        assertThat(snapshot)
                .isEqualTo(
                        """
                {"users":[[null,null],["empty",{"linked":[]}],["hash",["a","z"]],\
                ["sorted",{"sorted":["a","z"]}],["view",{"linked":["z","a"]}]]}\
                """);

        restore(machine, snapshot);
        assertThat(text(machine.snapshot())).isEqualTo(snapshot);
        machine.state().users().get("empty").addAll(List.of("z", "a"));
        assertThat(machine.state().users().get("empty")).containsExactly("z", "a");
    }

    @Test
    void emptyLinkedMapStaysLinked() throws IOException {
        Holder<Rooms> machine = new Holder<>(Rooms.class, new Rooms(new LinkedHashMap<>(), 0));
        restore(machine, text(machine.snapshot()));
        assertThat(machine.state().users()).isInstanceOf(LinkedHashMap.class);
    }

    record Mutable(Map<String, List<byte[]>> files, Optional<Rooms> rooms, Queue<Long> queue) {}

    @Test
    void snapshotDoesNotSeeLaterChanges() throws IOException {
        Holder<Mutable> machine =
                new Holder<>(
                        Mutable.class,
                        new Mutable(
                                Map.of("f", List.of(new byte[1])),
                                Optional.of(new Rooms(Map.of("r", Set.of("u", "v", "w")), 0)),
                                new ArrayDeque<>(List.of(1L))));
        String before = text(machine.snapshot());
        SnapshotSource snapshot = machine.snapshot();
        machine.state().files().get("f").get(0)[0] = 1;
        machine.state().files().get("f").add(new byte[2]);
        machine.state().files().put("g", List.of());
        machine.state().rooms().orElseThrow().users().get("r").clear();
        machine.state().queue().remove();
        assertThat(text(snapshot)).isEqualTo(before).isNotEqualTo(text(machine.snapshot()));
    }

    @Test
    void collectionThatCannotBeRestoredIsRefused() {
        assertThatThrownBy(
                        () ->
                                new Holder<>(
                                        Rooms.class,
                                        new Rooms(new TreeMap<>(Comparator.reverseOrder()), 0)))
                .hasMessageContaining("comparator");
        assertThatThrownBy(
                        () ->
                                new Holder<>(
                                        Rooms.class, new Rooms(new LinkedHashMap<>(4, 1, true), 0)))
                .hasMessageContaining("access order");
        assertThatThrownBy(
                        () ->
                                new Holder<>(
                                        Mutable.class,
                                        new Mutable(
                                                Map.of(), Optional.empty(), new PriorityQueue<>())))
                .hasMessageContaining("PriorityQueue");
    }

    record Scores(SortedSet<Integer> best, Map<Integer, String> names) {}

    /** Unlike other sorted collections, these views hide their comparator from a spliterator. */
    @Test
    void descendingViewIsRefused() {
        Holder<Scores> machine = new Holder<>(Scores.class, new Scores(new TreeSet<>(), Map.of()));
        machine.setState(new Scores(new TreeSet<>(Set.of(1, 2)).descendingSet(), Map.of()));
        assertThatThrownBy(machine::snapshot).hasMessageContaining("comparator");
        machine.setState(
                new Scores(new TreeSet<>(), new TreeMap<Integer, String>().descendingMap()));
        assertThatThrownBy(machine::snapshot).hasMessageContaining("comparator");
    }

    record Node(List<Node> children) {}

    @Test
    void deepestSnapshotThatCanBeWrittenCanBeRestored() throws IOException {
        Node node = new Node(List.of());
        for (int depth = 1; depth < 999; depth += 2) {
            node = new Node(List.of(node));
        }
        Holder<Node> machine = new Holder<>(Node.class, node);
        String snapshot = text(machine.snapshot());
        restore(machine, snapshot);
        assertThat(text(machine.snapshot())).isEqualTo(snapshot);
        machine.setState(new Node(List.of(node)));
        assertThatThrownBy(() -> text(machine.snapshot())).hasMessageContaining("nesting depth");
    }

    @Test
    void cyclicStateFailsTheSnapshot() {
        Holder<Node> machine = new Holder<>(Node.class, new Node(List.of()));
        machine.state().children().add(machine.state());
        assertThatThrownBy(machine::snapshot)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("contains itself");
    }

    @Test
    void restoreFillsAddedComponentsAndRefusesUnknownOnes() throws IOException {
        Holder<Rooms> machine = new Holder<>(Rooms.class, new Rooms(Map.of("r", Set.of()), 7));
        assertThatThrownBy(() -> restore(machine, "{\"bans\":[1]}"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("has no component \"bans\"");
        assertThatThrownBy(() -> restore(machine, "{\"bans\":0}"))
                .hasMessageContaining("has no component \"bans\"");
        assertThatThrownBy(() -> restore(machine, "{\"joins\":1")).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> restore(machine, "")).isInstanceOf(IOException.class);
        restore(machine, "{\"joins\":1}");
        assertThat(machine.state()).isEqualTo(new Rooms(Map.of(), 1));
    }

    record Large(Map<String, BigInteger> values) {}

    /** Jackson's default limits would accept this snapshot when writing, and refuse to read it. */
    @Test
    void restoresValuesBeyondJacksonsDefaultLimits() throws IOException {
        Large large = new Large(Map.of("k".repeat(20_000_001), BigInteger.TEN.pow(2000)));
        Holder<Large> machine = new Holder<>(Large.class, new Large(Map.of()));
        restore(machine, text(new Holder<>(Large.class, large).snapshot()));
        assertThat(machine.state().equals(large)).isTrue();
    }
}
