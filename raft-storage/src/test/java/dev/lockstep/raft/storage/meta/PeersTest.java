package dev.lockstep.raft.storage.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.DelegatingDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** Which starts of peers a directory remembers, and whom it refuses. */
class PeersTest {
    private static final UUID FIRST = new UUID(1, 1);
    private static final UUID SECOND = new UUID(2, 2);

    private final CrashDisk disk = new CrashDisk();
    private final Deque<Runnable> writers = new ArrayDeque<>();

    private static HostIdentity start(String node, UUID directory, long boot, long nonce) {
        return new HostIdentity(Samples.CLUSTER, NodeId.of(node), directory, boot, nonce);
    }

    private static HostIdentity start(UUID directory, long boot) {
        return start("n2", directory, boot, 1000 + boot);
    }

    /** What is said at once. */
    private static Fault verdict(PeerBoots boots, HostIdentity peer) {
        List<Fault> verdicts = ask(boots, peer);
        assertThat(verdicts).hasSize(1);
        return verdicts.get(0);
    }

    private static List<Fault> ask(PeerBoots boots, HostIdentity peer) {
        List<Fault> verdicts = new ArrayList<>();
        boots.meet(peer, verdicts::add);
        return verdicts;
    }

    private static void assertTaken(LogStore store, HostIdentity peer) {
        assertThat(verdict(store.peerBoots(), peer)).as("%s", peer).isNull();
    }

    private static void assertRefused(LogStore store, HostIdentity peer, Fault.Code code) {
        Fault fault = verdict(store.peerBoots(), peer);
        assertThat(fault).as("%s", peer).isNotNull();
        assertThat(fault.code()).as("%s", peer).isEqualTo(code);
    }

    private LogStore reopened() throws IOException {
        return Samples.open(disk.afterCrash(CrashDisk.Survival.nothing()), 9);
    }

    @Test
    void earlierBootIsRefusedAcrossPowerLossAndBothBootsAreNamed() throws IOException {
        assertTaken(Samples.open(disk, 1), start(FIRST, 5));
        LogStore store = reopened();
        Fault fault = verdict(store.peerBoots(), start(FIRST, 4));
        assertThat(fault.code()).isEqualTo(Fault.Code.LOG_REVERTED);
        assertThat(fault.message())
                .contains(
                        "n2",
                        "with boot 4 of directory " + FIRST,
                        "boot 5 was seen",
                        "Stop the node");
        assertTaken(store, start(FIRST, 5));
        assertTaken(store, start(FIRST, 6));
        assertRefused(store, start(FIRST, 5), Fault.Code.LOG_REVERTED);
    }

    @Test
    void secondStartWithTheSameBootIsRefusedAsACopy() throws IOException {
        assertTaken(Samples.open(disk, 1), start("n2", FIRST, 5, 7));
        Fault fault = verdict(reopened().peerBoots(), start("n2", FIRST, 5, 8));
        assertThat(fault.code()).isEqualTo(Fault.Code.WRONG_PEER);
        assertThat(fault.message()).contains("two processes use node id n2", "copy", "boot 5");
    }

    @Test
    void anOlderCopyIsRefusedHoweverOftenItIsStarted() throws IOException {
        CrashDisk right = new CrashDisk();
        for (int boot = 1; boot <= 3; boot++) {
            Samples.open(right, boot).close();
        }
        CrashDisk copy = right.afterCrash(CrashDisk.Survival.everything());
        LogStore judge = Samples.open(disk, 1);
        for (int boot = 4; boot <= 5; boot++) {
            assertTaken(judge, startOf(right, boot));
        }
        LogStore later = reopened();
        for (int boot = 4; boot <= 5 + HostIdentity.REMEMBERED; boot++) {
            Fault.Code code = boot == 5 ? Fault.Code.WRONG_PEER : Fault.Code.LOG_REVERTED;
            assertRefused(later, startOf(copy, 100 + boot), code);
        }
        for (int boot = 6; boot <= 40; boot++) {
            HostIdentity start = startOf(right, boot);
            if (boot % 7 == 0) { // the others were too short to meet anybody
                assertTaken(later, start);
            }
        }
    }

    private static HostIdentity startOf(CrashDisk disk, long seed) throws IOException {
        try (LogStore store = Samples.open(disk, seed)) {
            return store.identity();
        }
    }

    @Test
    void newDirectoryReplacesTheOldOneWhoseStaleCopyIsStillRefused() throws IOException {
        LogStore store = Samples.open(disk, 1);
        assertTaken(store, start(FIRST, 5));
        assertTaken(store, start(SECOND, 1));
        LogStore later = reopened();
        assertRefused(later, start(FIRST, 4), Fault.Code.LOG_REVERTED);
        assertTaken(later, start(SECOND, 2));
        assertTaken(later, start(FIRST, 6)); // the right disk is mounted again
        assertTaken(later, start("n3", FIRST, 1, 1)); // of another node: not compared
    }

    @Test
    void onlyNewBootsAreWritten() throws IOException {
        LogStore store = Samples.open(disk, 1);
        assertTaken(store, start(FIRST, 5));
        long operations = disk.operations();
        assertTaken(store, start(FIRST, 5));
        assertRefused(store, start(FIRST, 4), Fault.Code.LOG_REVERTED);
        assertThat(disk.operations()).isEqualTo(operations);
    }

    @Test
    void bootsAreAcceptedOnlyOnceDurableAndShareOneWrite() throws IOException {
        PeerBootStore memory = new PeerBootStore(disk, PeerTable.EMPTY, writers::add);
        List<Fault> first = ask(memory, start(FIRST, 5));
        List<Fault> again = ask(memory, start(FIRST, 5));
        List<Fault> later = ask(memory, start(FIRST, 6));
        List<Fault> other = ask(memory, start("n3", SECOND, 1, 1));
        assertThat(verdict(memory, start(FIRST, 4)).code()).isEqualTo(Fault.Code.LOG_REVERTED);
        assertThat(List.of(first, again, later, other)).allMatch(List::isEmpty);
        assertThat(writers).hasSize(1);
        writers.remove().run();
        assertThat(disk.syncs()).isEqualTo(1);
        assertThat(later).containsExactly((Fault) null);
        assertThat(other).containsExactly((Fault) null);
        for (List<Fault> superseded : List.of(first, again)) {
            assertThat(superseded.get(0).code()).isEqualTo(Fault.Code.LOG_REVERTED);
        }
        CrashDisk after = disk.afterCrash(CrashDisk.Survival.nothing());
        assertThat(PeersFile.read(after, Samples.CLUSTER).boots())
                .containsExactly(start(FIRST, 6), start("n3", SECOND, 1, 1));
    }

    @Test
    void bootThatArrivesDuringAWriteJoinsTheNextWrite() throws IOException {
        List<Fault> second = new ArrayList<>();
        PeerBootStore memory = new PeerBootStore(disk, PeerTable.EMPTY, writers::add);
        memory.meet(start(FIRST, 5), fault -> memory.meet(start(SECOND, 1), second::add));
        writers.remove().run();
        assertThat(second).containsExactly((Fault) null);
        assertThat(writers).isEmpty();
        assertThat(PeersFile.read(disk, Samples.CLUSTER).boots()).hasSize(2);
    }

    /**
     * As of a process that had too many open files for a moment. 1 to 5: creation, write, sync,
     * rename, and the directory's sync.
     */
    @Test
    void afterAFailedWriteAReconnectingPeerIsAcceptedOnceItIsDurable() throws IOException {
        for (int which = 1; which <= 5; which++) {
            CrashDisk failing = new CrashDisk();
            LogStore store = Samples.open(failing, 1);
            assertTaken(store, start(FIRST, 5));
            failing.failAt(failing.operations() + which);
            assertRefused(store, start(SECOND, 1), Fault.Code.STORAGE_FAILED);
            assertTaken(store, start(FIRST, 5));
            assertTaken(store, start(SECOND, 1));
            CrashDisk after = failing.afterCrash(CrashDisk.Survival.nothing());
            assertThat(PeersFile.read(after, Samples.CLUSTER).boots())
                    .containsExactly(start(FIRST, 5), start(SECOND, 1));
            store.close();
        }
    }

    /** Else nobody new would ever be answered, and who closes it would wait for ever. */
    @Test
    void errorInTheWriterRefusesThePeerAndEndsTheWrite() throws IOException {
        record Exhausted(CrashDisk disk) implements DelegatingDisk {
            @Override
            public Disk.File create(String name) {
                throw new OutOfMemoryError("Java heap space");
            }
        }
        PeerBootStore memory =
                new PeerBootStore(new Exhausted(disk), PeerTable.EMPTY, Runnable::run);
        for (int i = 0; i < 2; i++) {
            Fault fault = verdict(memory, start(FIRST, 5));
            assertThat(fault.message()).contains("Java heap space", "is retried");
        }
        memory.close();
    }

    @Test
    void fullDiskAdmitsKnownPeersAndRefusesNewOnesUntilSpaceIsFree() throws IOException {
        LogStore store = Samples.open(disk, 1);
        assertTaken(store, start(FIRST, 5));
        disk.room(CrashDisk.Space.FOR_NO_MORE);
        assertTaken(store, start(FIRST, 6));
        assertThat(PeersFile.read(disk.afterCrash(CrashDisk.Survival.nothing()), Samples.CLUSTER))
                .as("in the room of the start before")
                .isEqualTo(new PeerTable(List.of(start(FIRST, 6))));
        assertRefused(store, start(SECOND, 1), Fault.Code.DISK_FULL);
        assertRefused(store, start(FIRST, 5), Fault.Code.LOG_REVERTED);
        disk.room(CrashDisk.Space.ENOUGH);
        assertTaken(store, start(SECOND, 1));
        store.close();
    }

    /** A power loss would leave some sectors of the old one and some of the new one. */
    @Test
    void aListOfSeveralSectorsIsNotOverwrittenOnAFullDisk() throws IOException {
        LogStore store = Samples.open(disk, 1);
        for (int i = 0; i < 20; i++) {
            assertTaken(store, start("p" + i, new UUID(3, i), 5, 7));
        }
        byte[] before = disk.bytes(PeersFile.NAME);
        assertThat(before).hasSizeGreaterThan(Blocks.BYTES);
        disk.room(CrashDisk.Space.FOR_NO_MORE);
        assertRefused(store, start("p3", new UUID(3, 3), 6, 8), Fault.Code.DISK_FULL);
        assertThat(disk.bytes(PeersFile.NAME)).isEqualTo(before);
        store.close();
    }

    @Test
    void pendingRequestsAreBoundedWhileTheDiskHangs() {
        PeerBootStore memory = new PeerBootStore(disk, PeerTable.EMPTY, writers::add);
        int waiting = 0;
        while (ask(memory, start(FIRST, 5)).isEmpty()) {
            waiting++;
        }
        assertThat(waiting).isEqualTo(256);
        assertThat(verdict(memory, start(FIRST, 5)).code()).isEqualTo(Fault.Code.STORAGE_FAILED);
    }

    /** Else the next owner of the directory would find this one at work in it. */
    @Test
    void closeWaitsForTheWriteDespiteInterrupts() throws Exception {
        PeerBootStore memory = new PeerBootStore(disk, PeerTable.EMPTY, writers::add);
        List<Fault> asked = ask(memory, start(FIRST, 5));
        AtomicReference<Throwable> failure = new AtomicReference<>();
        Thread closing =
                new Thread(
                        () -> {
                            Thread.currentThread().interrupt();
                            try {
                                memory.close();
                            } catch (Throwable e) {
                                failure.set(e);
                            }
                        });
        closing.start();
        await().until(() -> closing.getState() == Thread.State.WAITING);
        writers.remove().run();
        closing.join();
        assertThat(failure).hasNullValue();
        assertThat(asked.get(0).code()).isEqualTo(Fault.Code.STORAGE_FAILED);
        assertThat(disk.list()).as("given up before it was begun").isEmpty();
    }

    @Test
    void restartedPeerIsRefusedOnlyWhileTheDiskIsReadOnly() throws IOException {
        LogStore store = Samples.open(disk, 1);
        assertTaken(store, start(FIRST, 5));
        disk.room(CrashDisk.Space.NONE);
        assertRefused(store, start(FIRST, 6), Fault.Code.DISK_FULL);
        assertRefused(store, start(FIRST, 5), Fault.Code.LOG_REVERTED);
        disk.room(CrashDisk.Space.ENOUGH);
        assertTaken(store, start(FIRST, 6));
        assertRefused(reopened(), start(FIRST, 5), Fault.Code.LOG_REVERTED);
    }

    @Test
    void failureToStartTheWriterRefusesThePeerWithoutBlocking() throws IOException {
        AtomicBoolean fails = new AtomicBoolean(true);
        PeerBootStore memory =
                new PeerBootStore(
                        disk,
                        PeerTable.EMPTY,
                        work -> {
                            if (fails.getAndSet(false)) {
                                throw new OutOfMemoryError("no thread");
                            }
                            work.run();
                        });
        assertThat(verdict(memory, start(FIRST, 5)).code()).isEqualTo(Fault.Code.STORAGE_FAILED);
        assertThat(verdict(memory, start(FIRST, 5))).as("tried again").isNull();
        memory.close();
    }

    @Test
    void fileIsBoundedAndEvictsTheLeastRecentlyChangedPeer() throws IOException {
        PeerTable table = PeerTable.EMPTY;
        for (int i = 1; i <= PeerTable.MAX_PER_NODE; i++) {
            table = table.with(start(new UUID(7, i), 3));
        }
        table = table.with(start(new UUID(7, 1), 4)); // changed: now 2 is the oldest
        table = table.with(start(new UUID(7, 99), 1));
        assertThat(table.boots()).hasSize(PeerTable.MAX_PER_NODE);
        assertThat(table.conflictOf(start(new UUID(7, 1), 1))).isNotNull();
        assertThat(table.conflictOf(start(new UUID(7, 2), 1))).isNull();
        String longName = "n".repeat(58);
        for (int i = 0; i < 2 * PeerTable.MAX_COUNT; i++) {
            table = table.with(start(longName + (100_000 + i), FIRST, 1, 1));
        }
        assertThat(table.boots()).hasSize(PeerTable.MAX_COUNT);
        PeersFile.write(disk, table);
        assertThat(PeersFile.read(disk, Samples.CLUSTER)).isEqualTo(table);
    }

    @Test
    void aCorruptFileIsQuarantinedAndRecreated() throws IOException {
        Samples.open(disk, 1).close();
        PeersFile.write(disk, PeerTable.EMPTY.with(start(FIRST, 5)));
        byte[] whole = disk.bytes(PeersFile.NAME);
        for (int at = 0; at < whole.length; at++) {
            byte[] damaged = whole.clone();
            damaged[at] ^= 1;
            openDamaged(damaged);
            openDamaged(Arrays.copyOf(whole, at));
        }
        openDamaged(Arrays.copyOf(whole, whole.length + 1));
    }

    private void openDamaged(byte[] damaged) throws IOException {
        CrashDisk copy = disk.copy().put(PeersFile.NAME, damaged);
        try (LogStore store = Samples.open(copy, 2)) {
            assertThat(copy.bytes(PeersFile.QUARANTINED)).isEqualTo(damaged);
            assertThat(copy.list()).doesNotContain(PeersFile.NAME);
            assertTaken(store, start(FIRST, 4));
        }
        CrashDisk after = copy.afterCrash(CrashDisk.Survival.nothing());
        assertThat(PeersFile.read(after, Samples.CLUSTER).boots()).containsExactly(start(FIRST, 4));
    }

    /** As by a process that has too many files open: the next start may open it. */
    @Test
    void fileThatFailsToOpenIsNotTreatedAsCorrupt() throws IOException {
        Samples.open(disk, 1).close();
        PeersFile.write(disk, PeerTable.EMPTY.with(start(FIRST, 5)));
        assertThatThrownBy(() -> Samples.open(new Unopened(disk), 2))
                .hasMessage("Too many open files");
        try (LogStore store = Samples.open(disk, 3)) {
            assertRefused(store, start(FIRST, 4), Fault.Code.LOG_REVERTED);
        }
    }

    private record Unopened(CrashDisk disk) implements DelegatingDisk {
        @Override
        public Disk.File open(String name) throws IOException {
            if (name.equals(PeersFile.NAME)) {
                throw new IOException("Too many open files");
            }
            return disk.open(name);
        }
    }

    @Test
    void fileOfALaterVersionIsRefusedAsUnsupported() throws IOException {
        Samples.open(disk, 1).close();
        PeersFile.write(disk, PeerTable.EMPTY.with(start(FIRST, 5)));
        byte[] later = disk.bytes(PeersFile.NAME);
        ByteBuffer fields = ByteBuffer.wrap(later).putInt(8, 2).putInt(16, 0);
        CRC32C crc = new CRC32C();
        crc.update(later);
        fields.putInt(16, (int) crc.getValue());
        disk.put(PeersFile.NAME, later);
        assertThatThrownBy(() -> Samples.open(disk, 2))
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e ->
                                assertThat(e.fault().code())
                                        .isEqualTo(Fault.Code.INCOMPATIBLE_VERSION))
                .hasMessageContaining("peers in simulated disk has format version 2");
    }

    @Test
    void aCrashAtAnyPointOfAReplacementLeavesTheOldOrTheNewOne() throws IOException {
        HostIdentity before = start(FIRST, 5);
        HostIdentity after = start(FIRST, 6);
        Random random = new Random(20261122);
        int runs = 0;
        for (int point = 1; point <= 6; point++) {
            for (int survival = 0; survival < 20; survival++) {
                CrashDisk crashing = new CrashDisk();
                LogStore store = Samples.open(crashing, 1);
                assertTaken(store, before);
                crashing.crashAt(crashing.operations() + point);
                boolean taken = verdict(store.peerBoots(), after) == null;
                assertThat(taken).isEqualTo(point == 6);
                CrashDisk found = crashing.afterCrash(CrashDisk.Survival.random(random));
                LogStore next = Samples.open(found, 2);
                assertThat(found.list()).doesNotContain(PeersFile.QUARANTINED, "peers.tmp");
                assertRefused(next, start(FIRST, 4), Fault.Code.LOG_REVERTED);
                HostIdentity known = PeersFile.read(found, Samples.CLUSTER).boots().get(0);
                assertThat(known).isIn(taken ? List.of(after) : List.of(before, after));
                runs++;
            }
        }
        System.out.println("crash points of the peers' starts: 6, runs: " + runs);
    }
}
