package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.MemoryNetwork;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.ReplayDifference.Kind;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ReplayTest {
    private static final Codec<Long> LONG = Codec.of(Payload::of, Payload::asLong);
    private static final Codecs<Long, Long, Long> CODECS = new Codecs<>(LONG, LONG, LONG);
    private static final int KEEP_LOG = 64 << 20;

    @TempDir private Path root;
    private final MemoryNetwork network = new MemoryNetwork();

    /** Adds what a function makes of each command, and returns the command's index. */
    private static class Sum extends TypedStateMachine<Long, Long, Long> {
        private final LongUnaryOperator amount;
        long sum;

        Sum() {
            this(number -> number);
        }

        Sum(LongUnaryOperator amount) {
            super(CODECS);
            this.amount = amount;
        }

        @Override
        protected Long apply(Long number, Command entry, EventSink events) {
            sum += amount.applyAsLong(number);
            events.publish("added", Payload.of(number));
            return entry.position().index();
        }

        @Override
        protected Long read(Long unused) {
            return sum;
        }

        @Override
        public SnapshotSource snapshot() {
            long frozen = sum;
            return out -> out.writeUTF("sum=" + frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = Long.parseLong(in.readUTF().substring(4));
        }
    }

    private static final class StoredSum extends Sum implements DurableStateMachine {
        final List<Note> notes = new ArrayList<>();

        @Override
        public List<Note> open() {
            return notes;
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> changed) {
            notes.addAll(changed);
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            sum = 0;
        }
    }

    private static Sum wrongAt(long number) {
        return new Sum(each -> each == number ? each + 1000 : each);
    }

    private static final class SumWithoutResults extends Sum {
        @Override
        protected Long apply(Long number, Command entry, EventSink events) {
            super.apply(number, entry, events);
            return null;
        }
    }

    @Test
    void continuesLikeTheHostPastAResultThatCannotBeEncoded() throws Exception {
        try (RaftHost host = alone(KEEP_LOG)) {
            RaftGroup group = host.open("g", new SumWithoutResults());
            assertThatThrownBy(() -> add(group, 1)).hasMessageContaining("cannot be encoded");
            assertThatThrownBy(() -> add(group, 2)).hasMessageContaining("cannot be encoded");
        }

        try (var replay = Replay.of(root.resolve("n1"), "g").open(SumWithoutResults::new, CODECS)) {
            replay.runTo(0);
            ReplayStep<Long, Long> step = replay.next();
            assertThatThrownBy(step::result).hasMessageContaining("cannot be encoded");
            assertThat(step.events()).hasSize(1);
            replay.runTo(replay.lastIndex());
            assertThat(replay.query(0L)).isEqualTo(3);
        }
    }

    @Test
    void appliesWhatTheHostAppliedAndChangesNoFile() throws Exception {
        long first;
        long last;
        try (RaftHost host = alone(KEEP_LOG)) {
            RaftGroup group = host.open("g", new Sum());
            first = add(group, 1);
            RaftSession session = group.openSession().get();
            SessionCommand retried = new SessionCommand(session.id(), 1, 1, Payload.of(2));
            group.proposeOnce(retried).get();
            group.snapshot().get();
            group.proposeOnce(retried).get();
            last = add(group, 4);
        }
        Map<String, Integer> files = Tool.files(root.resolve("n1"));

        try (var replay = replay("n1")) {
            assertThat(replay.query(0L)).isEqualTo(3);
            ReplayStep<Long, Long> step = replay.next();
            assertThat(step.command()).isEqualTo(4);
            assertThat(step.index()).isEqualTo(last).isEqualTo(step.result());
            assertThat(step.timestampMillis()).isPositive();
            assertThat(step.events()).containsExactly(new PublishedEvent("added", Payload.of(4)));
            assertThat(step.mayBeUncommitted()).isFalse();
            assertThat(replay.next()).isNull();

            replay.runTo(first);
            assertThat(replay.query(0L)).isEqualTo(1);
            assertThat(commands(replay)).containsExactly(2L, 4L);
            assertThatThrownBy(() -> replay.runTo(replay.lastIndex() + 1))
                    .hasMessageContaining("from index 0 to");
        }
        assertThat(Tool.files(root.resolve("n1"))).isEqualTo(files);
    }

    @Test
    void reproducesTheFailureThatTheFaultNames() throws Exception {
        LongUnaryOperator bug = number -> 6 / number;
        Fault fault;
        try (RaftHost host = alone(KEEP_LOG)) {
            RaftGroup group = host.open("g", new Sum(bug));
            add(group, 2);
            assertThatThrownBy(() -> add(group, 0)).isNotNull();
            fault = await().until(() -> group.status().fault(), found -> found != null);
        }
        try (var replay = Replay.of(root.resolve("n1"), "g").open(() -> new Sum(bug), CODECS)) {
            assertThatThrownBy(() -> replay.runTo(replay.lastIndex()))
                    .hasCauseInstanceOf(ArithmeticException.class)
                    .hasMessageContaining("command 0")
                    .isInstanceOfSatisfying(
                            ReplayException.class,
                            e ->
                                    assertThat(fault.message())
                                            .contains(
                                                    "Replay.of(directory, \"g\")",
                                                    "runTo(" + e.index() + ")"));
            assertThatThrownBy(replay::next).hasMessageContaining("state is unknown");
            replay.runTo(replay.index());
            assertThat(replay.query(0L)).isEqualTo(3);
        }
    }

    @Test
    void readsBackupFilesAndSets() throws Exception {
        Path set = Files.createDirectory(root.resolve("set"));
        try (RaftHost host = alone(0)) {
            RaftGroup group = host.open("g", new Sum());
            add(group, 1);
            group.snapshot().get();
            add(group, 2);
            try (Backup backup = group.backup().get()) {
                backup.saveTo(set.resolve("g.backup"), true);
            }
        }
        assertThat(
                        Tool.run(
                                "export",
                                root.resolve("n1"),
                                "--group",
                                "g",
                                "--to",
                                root.resolve("x")))
                .extracting(Tool.Result::err, Tool.Result::exit)
                .containsExactly("", 0);
        for (String path : List.of("set", "set/g.backup", "x")) {
            try (var replay = replay(path);
                    var directory = replay("n1")) {
                replay.runTo(replay.lastIndex());
                assertThat(replay.query(0L)).isEqualTo(3);
                assertThat(replay.firstDifference(directory)).isEmpty();
            }
            assertThatThrownBy(() -> Replay.of(root.resolve(path), "typo").open(Sum::new))
                    .hasMessageContaining("no group 'typo'; its groups are [g]");
        }
    }

    @Test
    void findsAGroupWhoseFileNameIsEscapedInASet() throws Exception {
        Path set = Files.createDirectory(root.resolve("set"));
        try (RaftHost host = alone(0)) {
            RaftGroup group = host.open("aux", new Sum());
            add(group, 3);
            try (Backup backup = group.backup().get()) {
                backup.saveTo(set.resolve("aux+0.backup"), false);
            }
        }
        try (var replay = Replay.of(set, "aux").open(Sum::new, CODECS)) {
            replay.runTo(replay.lastIndex());
            assertThat(replay.query(0L)).isEqualTo(3);
        }
    }

    @Test
    void findsASnapshotVolumeWhereItIsOrWhereItWasMoved() throws Exception {
        Path volume = Files.createDirectory(root.resolve("volume"));
        try (RaftHost host =
                start("n1", storage("n1").withSnapshotDirectory(volume), 0, "n1=h:1")) {
            RaftGroup group = host.open("g", new Sum());
            add(group, 5);
            group.snapshot().get();
        }
        try (var replay = replay("n1")) {
            assertThat(replay.query(0L)).isEqualTo(5);
        }
        Path moved = Files.move(volume, root.resolve("moved"));
        assertThatThrownBy(() -> replay("n1")).hasMessageContaining("volume");
        try (var replay =
                Replay.of(root.resolve("n1"), "g").snapshotDirectory(moved).open(Sum::new)) {
            assertThat(replay.query(Payload.of(0)).asLong()).isEqualTo(5);
        }
    }

    @Test
    void readsAReadOnlyCopyWhileTheOriginalRuns() throws Exception {
        Path volume = Files.createDirectory(root.resolve("volume"));
        FileStorage storage = storage("n1").withSnapshotDirectory(volume);
        try (RaftHost host = start("n1", storage, 0, "n1=h:1")) {
            RaftGroup group = host.open("g", new Sum());
            add(group, 5);
            group.snapshot().get();
            add(group, 2);
        }
        List<Path> copies = copy("n1", "copy");
        copies.addAll(copy("volume", "volume-copy"));
        copies.forEach(file -> file.toFile().setWritable(false, false));
        Map<String, Integer> files = Tool.files(root.resolve("copy"));
        Replay.Builder data =
                Replay.of(root.resolve("copy"), "g").snapshotDirectory(root.resolve("volume-copy"));
        try (RaftHost host = start("n1", storage, 0, "n1=h:1");
                var replay = data.open(Sum::new, CODECS)) {
            add(host.open("g", new Sum()), 100);
            replay.runTo(replay.lastIndex());
            assertThat(replay.query(0L)).isEqualTo(7);
        } finally {
            copies.forEach(file -> file.toFile().setWritable(true));
        }
        assertThat(Tool.files(root.resolve("copy"))).isEqualTo(files);
    }

    @Test
    void refusesARunningHostAWitnessAndAWrongName() throws Exception {
        List<NodeId> voters = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
        try (RaftHost n1 = member("n1", 0);
                RaftHost n2 = member("n2", 0);
                RaftHost n3 = member("n3", 0)) {
            RaftGroup group = n1.open("g", voters, new Sum());
            n2.open("g", voters, new Sum());
            n3.openWitness("g", voters);
            RaftSession session = group.openSession().get(); // retries after an election
            session.propose(Payload.of(1)).get();
            assertThatThrownBy(() -> replay("n1")).hasMessageContaining("Stop the host first");
            session.propose(Payload.of(2)).get();
            group.read(Payload.of(0)).get(); // n2 and the witness can commit without n1
        }
        assertThatThrownBy(() -> replay("n3")).hasMessageContaining("holds a witness");
        assertThatThrownBy(() -> replay("n4")).hasMessageContaining("does not exist");
        assertThatThrownBy(() -> Replay.of(root.resolve("n1"), "typo").open(Sum::new))
                .hasMessageContaining("its groups are [g]");
        try (var replay = replay("n1")) {
            assertThat(replay.next().mayBeUncommitted()).isTrue();
        }
        member("n1", 0).close(); // no lock is left
    }

    @Test
    void backupOfADurableMachineNeedsAnEmptyStore() throws Exception {
        StoredSum original = new StoredSum();
        try (RaftHost host = alone(0)) {
            RaftGroup group = host.open("g", original);
            add(group, 1);
            try (Backup backup = group.backup().get()) {
                backup.saveTo(root.resolve("g.backup"), false);
            }
            add(group, 2);
            group.snapshot().get();
            add(group, 3);
        }
        assertThatThrownBy(() -> replay("n1"))
                .hasMessageContaining("Copy the directory of that store");
        Replay.Builder backup = Replay.of(root.resolve("g.backup"), "g");
        assertThatThrownBy(() -> backup.open(() -> original)).hasMessageContaining("empty store");
        assertThat(original.sum).isEqualTo(6);
        try (var replay = backup.open(StoredSum::new, CODECS)) {
            replay.runTo(replay.lastIndex());
            assertThat(replay.query(0L)).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void findsTheCommandAtWhichTwoReleasesDifferInALongLog() throws Exception {
        int count = Integer.getInteger("replay.commands", 2000);
        try (RaftHost host = alone(KEEP_LOG)) {
            RaftGroup group = host.open("g", new Sum());
            add(group, 0);
            for (long from = 1; from <= count; from += 500) {
                List<CompletableFuture<Payload>> batch = new ArrayList<>();
                for (long number = from; number < from + 500; number++) {
                    batch.add(group.propose(Payload.of(number)));
                }
                batch.forEach(CompletableFuture::join);
            }
        }
        Replay.Builder data = Replay.of(root.resolve("n1"), "g");
        try (var old = data.open(Sum::new, CODECS);
                var changed = data.open(() -> wrongAt(1234), CODECS)) {
            ReplayDifference<Long, Long> found = old.firstDifference(changed).orElseThrow();
            assertThat(found.kind()).isEqualTo(Kind.STATE);
            assertThat(found.earliestIndex()).isEqualTo(found.index());
            assertThat(found.step().command()).isEqualTo(1234);
            assertThat(found.description()).contains("sum=761995", "sum=762995");
        }
        // One of two neighbouring commands is not sampled.
        for (long poison : new long[] {1235, 1236}) {
            LongUnaryOperator bug = number -> number + 0 / (number - poison);
            try (var old = data.open(() -> new Sum(bug), CODECS);
                    var badFix = data.open(() -> wrongAt(poison - 1), CODECS);
                    var fix = data.open(Sum::new, CODECS)) {
                assertThat(old.firstDifference(badFix).orElseThrow().step().command())
                        .isEqualTo(poison - 1);
                assertThatThrownBy(() -> old.firstDifference(fix))
                        .isInstanceOf(ReplayException.class)
                        .hasMessageContaining("command " + poison);
            }
        }
    }

    @Test
    void hashesOfDifferentVersionsAreNotCompared() throws Exception {
        class Hashed extends Sum {
            private final int version;

            Hashed(int version, long factor) {
                super(number -> factor * number);
                this.version = version;
            }

            @Override
            public OptionalLong stateHash() {
                return OptionalLong.of(sum + version);
            }

            @Override
            public OptionalLong stateHashVersion() {
                return OptionalLong.of(version);
            }
        }
        try (RaftHost host = alone(KEEP_LOG)) {
            add(host.open("g", new Sum()), 5);
        }
        Replay.Builder data = Replay.of(root.resolve("n1"), "g");
        try (var old = data.open(() -> new Hashed(0, 1), CODECS);
                var next = data.open(() -> new Hashed(1, 1), CODECS)) {
            assertThat(old.firstDifference(next)).isEmpty();
        }
        try (var old = data.open(() -> new Hashed(0, 1), CODECS);
                var wrong = data.open(() -> new Hashed(1, 2), CODECS)) {
            assertThat(old.firstDifference(wrong).orElseThrow().kind()).isEqualTo(Kind.STATE);
        }
    }

    @Test
    void blamesTheSnapshotOfAHostThatComputedAnotherState() throws Exception {
        long[] snapshots = runWithAFaultyN2(KEEP_LOG);
        try (var n1 = replay("n1");
                var n2 = replay("n2");
                var n3 = replay("n3")) {
            assertThat(n1.firstDifference(n3)).isEmpty();
            ReplayDifference<Long, Long> found = n1.firstDifference(n2).orElseThrow();
            assertThat(found.kind()).isEqualTo(Kind.SNAPSHOT);
            assertThat(found.index()).isEqualTo(snapshots[1]);
            assertThat(found.step()).isNull();
            assertThat(found.description())
                    .contains("the snapshot in " + root.resolve("n2"), "sum=3", "sum=1003");
        }
    }

    @Test
    void saysWhenTheDifferenceIsOlderThanTheRetainedLog() throws Exception {
        long[] snapshots = runWithAFaultyN2(0);
        try (var n1 = replay("n1");
                var n2 = replay("n2")) {
            ReplayDifference<Long, Long> found = n1.firstDifference(n2).orElseThrow();
            assertThat(found.kind()).isEqualTo(Kind.BEFORE_LOG);
            assertThat(found.index()).isEqualTo(snapshots[1]);
            assertThat(found.description()).contains("sum=3", "sum=1003");
        }
    }

    /** Each node takes a snapshot after one more command. Returns their indexes. */
    private long[] runWithAFaultyN2(int keptLogBytes) throws Exception {
        long[] snapshots = new long[3];
        try (RaftHost n1 = member("n1", keptLogBytes);
                RaftHost n2 = member("n2", keptLogBytes);
                RaftHost n3 = member("n3", keptLogBytes)) {
            List<RaftGroup> groups =
                    List.of(
                            n1.open("g", new Sum()),
                            n2.open("g", wrongAt(2)),
                            n3.open("g", new Sum()));
            RaftSession session = groups.get(0).openSession().get(); // retries after an election
            for (int i = 0; i < 4; i++) {
                session.propose(Payload.of(i + 1)).get();
                for (RaftGroup group : groups) {
                    group.read(Payload.of(0)).get();
                }
                if (i < 3) {
                    snapshots[i] = groups.get(i).snapshot().get();
                }
            }
        }
        return snapshots;
    }

    private Replay<Long, Long, Long> replay(String path) throws IOException {
        return Replay.of(root.resolve(path), "g").open(Sum::new, CODECS);
    }

    private List<Path> copy(String from, String to) throws IOException {
        List<Path> copies = new ArrayList<>();
        try (Stream<Path> files = Files.walk(root.resolve(from))) {
            for (Path file : files.toList()) {
                Path name = root.resolve(from).relativize(file);
                copies.add(Files.copy(file, root.resolve(to).resolve(name)));
            }
        }
        return copies;
    }

    private static List<Long> commands(Replay<Long, Long, Long> replay) throws IOException {
        List<Long> commands = new ArrayList<>();
        for (var step = replay.next(); step != null; step = replay.next()) {
            commands.add(step.command());
        }
        return commands;
    }

    private static long add(RaftGroup group, long number) throws Exception {
        return group.propose(Payload.of(number)).get().asLong();
    }

    private RaftHost alone(int keptLogBytes) throws IOException {
        return start("n1", storage("n1"), keptLogBytes, "n1=h:1");
    }

    private RaftHost member(String node, int keptLogBytes) throws IOException {
        return start(node, storage(node), keptLogBytes, "n1=h:1", "n2=h:2", "n3=h:3");
    }

    private FileStorage storage(String node) {
        return FileStorage.in(root.resolve(node)).withSegmentBytes(256 << 10);
    }

    private RaftHost start(String node, FileStorage storage, int keptLogBytes, String... peers)
            throws IOException {
        return RaftHost.builder()
                .cluster("test")
                .node(node)
                .peers(peers)
                .storage(storage)
                .transport(network.transport())
                .options(
                        RaftOptions.defaults()
                                .with()
                                .proposalTimeout(Duration.ofSeconds(30))
                                .keptLogBytes(keptLogBytes)
                                .build())
                .start();
    }
}
