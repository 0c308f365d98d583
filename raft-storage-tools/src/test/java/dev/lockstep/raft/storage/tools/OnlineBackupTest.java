package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.MemoryNetwork;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.backup.BackupFile;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.storage.FileStorage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks, among other things, that a partial backup is refused, that a stuck reader delays nothing,
 * and that session commands apply once after a restore.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OnlineBackupTest {
    private static final Payload ONE = Payload.of(1);
    private static final int LARGE = 1 << 20;

    @TempDir Path root;

    /** A counter whose store is this object, so that it outlives its host. */
    private static final class Store implements DurableStateMachine {
        private final Map<Long, Note> notes = new TreeMap<>();
        private final int paddingBytes;
        private long count;
        private int restores;

        Store(int paddingBytes) {
            this.paddingBytes = paddingBytes;
        }

        @Override
        public List<Note> open() {
            return notes.values().stream().filter(note -> note.value() != null).toList();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void commit(List<Note> changed) {
            changed.forEach(note -> notes.put(note.key(), note));
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            notes.clear();
            count = 0;
        }

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long saved = count;
            return out -> {
                out.writeLong(saved);
                out.write(new byte[paddingBytes]);
            };
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
            restores++;
        }
    }

    private RaftHost.Builder host(String cluster) {
        return RaftHost.builder()
                .cluster(cluster)
                .node("n1")
                .peers("n1=h:1")
                .storage(FileStorage.in(root.resolve(cluster)).withSegmentBytes(64 << 10))
                .transport(new MemoryNetwork().transport());
    }

    private void restore(Path file) {
        Tool.Result result =
                Tool.run(
                        "restore",
                        file,
                        "--into",
                        root.resolve("new"),
                        "--cluster",
                        "new",
                        "--node",
                        "n1",
                        "--voters=n1",
                        "--yes");
        assertThat(result.exit()).as(result.err()).isZero();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void recoveryContinuesFromTheSurvivorsStoreAndNoOther(boolean hasSnapshot) throws IOException {
        Store survivor = new Store(0);
        Store foreign = new Store(0);
        for (String cluster : new String[] {"old", "other"}) {
            try (RaftHost host = host(cluster).start()) {
                var group = host.open("g", cluster.equals("old") ? survivor : foreign);
                group.propose(Payload.EMPTY).join();
                if (hasSnapshot) {
                    group.snapshot().join();
                }
                group.propose(Payload.EMPTY).join();
            }
        }
        recover("old", "unused");
        recover("unused", "new");
        try (RaftHost host = host("new").start()) {
            assertThatThrownBy(host.open("g", foreign).awaitReady()::join)
                    .hasMessageContaining("does not match");
        }
        for (long count = 3; count <= 4; count++) {
            try (RaftHost host = host("new").start()) {
                assertThat(host.open("g", survivor).propose(Payload.EMPTY).join().asLong())
                        .isEqualTo(count);
            }
        }
        assertThat(survivor.restores).isZero();
    }

    private void recover(String from, String into) {
        Tool.Result result =
                Tool.run(
                        "recover",
                        root.resolve(from),
                        "--index-floor=100",
                        "--into",
                        root.resolve(into),
                        "--cluster",
                        into,
                        "--yes");
        assertThat(result.exit()).as(result.err()).isZero();
    }

    private Path snapshotFile() throws IOException {
        return Directories.list(root.resolve("old")).stream()
                .filter(file -> file.getFileName().toString().contains("snap"))
                .findFirst()
                .orElseThrow();
    }

    private byte[] smallBackup(boolean gzip) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (RaftHost host = host("old").start();
                Backup backup = host.open("g", new Store(0)).backup().join()) {
            backup.writeTo(out, gzip);
            assertThatThrownBy(backup::stream).hasMessageContaining("only once");
        }
        return out.toByteArray();
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void durableStateAndSessionsAreRestoredIntoAnEmptyStore(boolean gzip) throws IOException {
        Path file = root.resolve("backup");
        Store old = new Store(LARGE);
        SessionCommand command;
        try (RaftHost host = host("old").start()) {
            RaftGroup group = host.open("g", old);
            command = new SessionCommand(group.openSession().join().id(), 1, 1, ONE);
            group.proposeOnce(command).join();
            group.propose(ONE).join();
            group.snapshot().join(); // by reference, at the backup's position
            try (Backup backup = group.backup().join()) {
                assertThat(backup.saveTo(file, gzip)).isEqualTo(backup.info());
                assertThat(Files.size(file) < backup.info().bytes()).isEqualTo(gzip);
            }
        }
        restore(file);
        try (RaftHost host = host("new").start()) {
            assertThatThrownBy(host.open("g", old).awaitReady()::join)
                    .hasMessageContaining("does not match replica");
        }
        Store empty = new Store(0);
        for (int boot = 0; boot < 3; boot++) {
            try (RaftHost host = host("new").start()) {
                RaftGroup group = host.open("g", empty);
                assertThat(group.proposeOnce(command).join().asLong()).isEqualTo(1);
                assertThat(group.propose(ONE).join().asLong()).isEqualTo(3 + boot);
                if (boot == 1) {
                    group.snapshot().join();
                }
            }
        }
        assertThat(empty.restores).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void durableStateIsRestoredOnSeveralVoters() throws IOException {
        Path file = root.resolve("backup");
        try (RaftHost host = host("old").start()) {
            RaftGroup group = host.open("g", new Store(0));
            group.propose(ONE).join();
            try (Backup backup = group.backup().join()) {
                backup.saveTo(file, false);
            }
        }
        Map<String, Store> stores = Map.of("n1", new Store(0), "n2", new Store(0));
        for (String node : stores.keySet()) {
            Tool.Result result =
                    Tool.run(
                            "restore",
                            file,
                            "--into",
                            root.resolve(node),
                            "--cluster",
                            "new",
                            "--node",
                            node,
                            "--voters",
                            "n1,n2",
                            "--yes");
            assertThat(result.exit()).as(result.err()).isZero();
        }
        for (int boot = 0; boot < 2; boot++) {
            MemoryNetwork network = new MemoryNetwork();
            try (RaftHost first = voter("n1", network);
                    RaftHost second = voter("n2", network)) {
                RaftGroup withData = first.open("g", stores.get("n1"));
                RaftGroup withoutData = second.open("g", stores.get("n2"));
                withData.awaitReady().join();
                withoutData.awaitReady().join();
                assertThat(withoutData.propose(ONE).join().asLong()).isEqualTo(2 + boot);
            }
        }
    }

    private RaftHost voter(String node, MemoryNetwork network) throws IOException {
        return RaftHost.builder()
                .cluster("new")
                .node(node)
                .peers("n1=h:1", "n2=h:2")
                .storage(FileStorage.in(root.resolve(node)).withSegmentBytes(64 << 10))
                .transport(network.transport())
                .start();
    }

    @Test
    @Tag("slow")
    void stuckReaderOutlivesItsSnapshotAndItsHost() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Backup backup;
        InputStream in;
        Store store = new Store(LARGE);
        Path snapshot;
        try (RaftHost host = host("old").start()) {
            RaftGroup group = host.open("g", store);
            backup = group.backup().join();
            in = backup.stream();
            out.write(in.readNBytes(100));
            snapshot = snapshotFile();
            group.propose(ONE).join();
            assertThat(group.snapshot().join()).isGreaterThan(backup.info().position().index());
        }
        // A restart keeps the copy for some election timeouts, in case a peer's download resumes.
        RaftOptions quick =
                RaftOptions.defaults()
                        .with()
                        .electionTimeout(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(10))
                        .build();
        try (RaftHost host = host("old").options(quick).start();
                backup) {
            RaftGroup group = host.open("g", store);
            await().until(
                            () -> {
                                group.propose(ONE).join();
                                group.snapshot().join();
                                return Files.notExists(snapshot);
                            });
            in.transferTo(out);
        }
        assertThat(
                        Backup.save(
                                new ByteArrayInputStream(out.toByteArray()),
                                root.resolve("b"),
                                true))
                .isEqualTo(backup.info());
    }

    @Test
    void corruptSnapshotFailsTheBackupAndIsReplaced() throws IOException {
        Path file = root.resolve("backup");
        try (RaftHost host = host("old").start()) {
            RaftGroup group = host.open("g", new Store(LARGE));
            group.backup().join().close();
            Tool.flip(snapshotFile(), LARGE / 2);
            try (Backup backup = group.backup().join()) {
                assertThatThrownBy(() -> backup.saveTo(file, false))
                        .hasMessageContaining("checksum");
            }
            assertThat(root.toFile().list()).containsExactly("old");
            try (Backup backup = group.backup().join()) {
                assertThat(backup.saveTo(file, false)).isEqualTo(Backup.verify(file));
            }
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void truncationAtAnyByteIsRejected(boolean gzip) throws IOException {
        byte[] whole = smallBackup(gzip);
        for (int length = 0; length < whole.length; length++) {
            byte[] part = Arrays.copyOf(whole, length);
            Path cut = Files.write(root.resolve("cut"), part);
            assertThatThrownBy(() -> Backup.verify(cut)).hasMessageContaining("not a valid backup");
            Files.delete(cut);
            assertThatThrownBy(() -> Backup.save(new ByteArrayInputStream(part), cut, !gzip))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("backup");
            assertThat(root.toFile().list()).containsExactly("old");
        }
    }

    @Test
    void fileThatAppearsMeanwhileIsNotReplaced() throws IOException {
        byte[] whole = smallBackup(false);
        Path file = root.resolve("backup");
        assertThatThrownBy(
                        () ->
                                BackupFile.create(
                                        file,
                                        out -> {
                                            out.write(whole);
                                            Files.writeString(file, "precious");
                                        }))
                .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(file).hasContent("precious");
        assertThat(root.toFile().list()).containsExactlyInAnyOrder("old", "backup");
    }

    @Test
    void interruptLeavesNoFile() throws IOException {
        InputStream in = new ByteArrayInputStream(smallBackup(false));
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> Backup.save(in, root.resolve("backup"), false))
                .isInstanceOf(IOException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(root.toFile().list()).containsExactly("old");
    }

    @Test
    void onlyThreadOfTheCallbackExecutorCanWaitForABackup() throws Exception {
        ExecutorService executor = Executors.newSingleThreadExecutor();
        try (RaftHost host = host("old").callbacks(executor).start()) {
            RaftGroup group = host.open("g", new Store(0));
            try (Backup backup =
                    group.propose(ONE).thenApply(done -> group.backup().join()).get()) {
                assertThat(backup.saveTo(root.resolve("backup"), false)).isEqualTo(backup.info());
            }
        } finally {
            executor.shutdown();
        }
    }
}
