package dev.lockstep.raft.storage;

import static dev.lockstep.raft.storage.Samples.CLUSTER;
import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.NODE;
import static dev.lockstep.raft.storage.Samples.entries;
import static dev.lockstep.raft.storage.Samples.entry;
import static dev.lockstep.raft.storage.Samples.term;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import dev.lockstep.raft.storage.meta.AtomicFile;
import dev.lockstep.raft.storage.meta.IdentityFile;
import dev.lockstep.raft.storage.segment.SegmentFactory;
import dev.lockstep.raft.storage.snapshot.SnapshotName;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who a directory belongs to, and what it must hold to be opened. */
class OpeningTest {
    private final CrashDisk disk = new CrashDisk();

    private LogStore open() throws IOException {
        return Samples.open(disk, 3);
    }

    private void fillThreeSegments() throws IOException {
        LogStore store = open();
        store.replica(GROUP);
        store.append(term(GROUP, 1));
        for (int i = 1; i <= 4; i++) {
            store.append(entries(GROUP, entry(1, i, 9000)));
            store.sync();
        }
        store.close();
    }

    /** Notices whoever makes a file in the directory after it was given up. */
    private record Watched(Disk disk, AtomicBoolean isGivenUp, AtomicBoolean isMadeTooLate)
            implements DelegatingDisk {
        @Override
        public Closeable lock() throws IOException {
            Closeable lock = disk.lock();
            return () -> {
                isGivenUp.set(true);
                lock.close();
            };
        }

        @Override
        public Disk.File create(String name) throws IOException {
            isMadeTooLate.compareAndSet(false, isGivenUp.get());
            return disk.create(name);
        }

        /** The second batch of the checkpoint isn't written. */
        @Override
        public Disk.File open(String name) throws IOException {
            Disk.File opened = disk.open(name);
            AtomicInteger writes = new AtomicInteger();
            return new DelegatingDisk.File() {
                @Override
                public Disk.File file() {
                    return opened;
                }

                @Override
                public void write(ByteBuffer source, long position) throws IOException {
                    if (writes.incrementAndGet() == 2) {
                        throw new IOException("Input/output error");
                    }
                    opened.write(source, position);
                }
            };
        }
    }

    private int endOfLog() {
        byte[] log = disk.bytes(FileNames.segment(1));
        int end = log.length;
        while (log[end - 1] == 0) {
            end--;
        }
        return (end + Blocks.BYTES - 1) / Blocks.BYTES * Blocks.BYTES;
    }

    /** So much is to be said of the groups that their checkpoint has a second batch. */
    @Test
    @Tag("long")
    void failedOpenReleasesTheDirectoryOnlyAfterFileCreationStops() throws Exception {
        List<ReplicaId> voters = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            voters.add(Samples.replica("-".repeat(50) + i, i));
        }
        Founding founding = new Founding(new UUID(7, 8), Membership.ofVoters(voters), true);
        int vote;
        FileStorage storage =
                FileStorage.on(disk, new Random(1))
                        .withFirstSegmentBytes(32 << 20)
                        .withSegmentBytes(32 << 20);
        try (LogStore store = storage.open(CLUSTER, NODE)) {
            Map<GroupId, Boolean> groups = new HashMap<>();
            for (int i = 0; i < 1_300; i++) {
                groups.put(GroupId.of("g" + i), false);
            }
            store.makeReplicas(groups);
            for (GroupId group : groups.keySet()) {
                store.append(new ReplicaWrite(group, founding, null, 0, List.of()));
            }
            store.replica(GROUP);
            store.sync();
            vote = endOfLog();
            store.append(term(GROUP, 1));
            store.sync();
            store.append(term(GroupId.of("g0"), 1));
            store.sync();
        }
        // The group therefore starts again, in a segment of its own.
        disk.flip(FileNames.segment(1), vote + 100);

        Thread opening = Thread.currentThread();
        List<Thread> makers = new CopyOnWriteArrayList<>();
        Watched watched = new Watched(disk, new AtomicBoolean(), new AtomicBoolean());
        Executor slow =
                task -> {
                    Thread maker =
                            new Thread(
                                    () -> {
                                        while (!watched.isGivenUp().get()
                                                && opening.getState() != Thread.State.WAITING) {
                                            Thread.onSpinWait();
                                        }
                                        task.run();
                                    });
                    makers.add(maker);
                    maker.start();
                };
        FileStorage failing = FileStorage.on(watched, new Random(2), slow);
        assertThatThrownBy(
                        () ->
                                failing.withFirstSegmentBytes(32 << 20)
                                        .withSegmentBytes(32 << 20)
                                        .open(CLUSTER, NODE))
                .hasMessageContaining("Input/output error");
        for (Thread maker : makers) {
            maker.join();
        }
        assertThat(watched.isGivenUp()).isTrue();
        assertThat(watched.isMadeTooLate()).isFalse();
    }

    private void assertRefused(Fault.Code code, String part, ThrowingCallable opening) {
        long operations = disk.operations();
        assertThatThrownBy(opening)
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.fault().code()).isEqualTo(code))
                .hasMessageContaining(part);
        assertThat(disk.operations()).as("changes on a refusal").isEqualTo(operations);
    }

    @Test
    void everyOpenIsANewBootThatIsDurableBeforeItReturns() throws IOException {
        HostIdentity before = null;
        CrashDisk now = disk;
        for (int boot = 1; boot <= 5; boot++) {
            HostIdentity identity = Samples.open(now, boot).identity();
            assertThat(identity.boot()).isEqualTo(boot);
            if (before != null) {
                assertThat(identity.incarnation()).isEqualTo(before.incarnation());
                assertThat(identity.bootNonce()).isNotEqualTo(before.bootNonce());
            }
            before = identity;
            now = now.afterCrash(CrashDisk.Survival.nothing());
        }
    }

    @Test
    void incarnationsAreGeneratedOncePerGroupAndDirectory() throws IOException {
        LogStore store = open();
        var first = store.replica(GROUP).id();
        var other = store.replica(GroupId.of("other")).id();
        assertThat(first.node()).isEqualTo(NODE);
        assertThat(other.incarnation()).isNotEqualTo(first.incarnation());
        LogStore again = Samples.open(disk.afterCrash(CrashDisk.Survival.nothing()), 4);
        assertThat(again.replica(GROUP).id()).isEqualTo(first);
        assertThat(again.replica(GroupId.of("other")).id()).isEqualTo(other);
        LogStore wiped = Samples.open(new CrashDisk(), 5);
        assertThat(wiped.replica(GROUP).id().incarnation()).isNotEqualTo(first.incarnation());
    }

    @Test
    void directoryOfAnotherClusterOrNodeIsRefusedWithBothNames() throws IOException {
        open().close();
        FileStorage storage = FileStorage.on(disk, new Random(1));
        assertRefused(
                Fault.Code.WRONG_DIRECTORY,
                "belongs to node 'n1' of cluster 'demo', and was opened as node 'n2' of cluster 'demo'."
                        + " Nothing was changed. If this is the same host, keep the directory",
                () -> storage.open(CLUSTER, NodeId.of("n2")));
        assertRefused(
                Fault.Code.WRONG_DIRECTORY,
                "'n1' of cluster 'demo', and was opened as node 'n1' of cluster 'live'",
                () -> storage.open(new ClusterId("live"), NODE));
    }

    @Test
    void missingSegmentIsNamed() throws IOException {
        fillThreeSegments();
        assertThat(disk.list()).contains(FileNames.segment(4));
        for (int missing = 1; missing <= 4; missing++) {
            assertGap(disk.copy().remove(FileNames.segment(missing)), missing);
        }
        // The last of all: what it held is told nowhere else.
        try (LogStore store = Samples.open(disk.copy().remove(FileNames.segment(4)), 3)) {
            assertThat(store.replica(GROUP).beganAnew()).isNotNull();
        }
    }

    private void assertGap(CrashDisk damaged, int segment) throws IOException {
        try (LogStore store = Samples.open(damaged, 3)) {
            RecoveredReplica found = store.replica(GROUP);
            Fault fault = found.beganAnew() == null ? found.damage() : found.beganAnew();
            assertThat(fault).as("segment %d", segment).isNotNull();
            assertThat(fault.code()).isEqualTo(Fault.Code.LOG_GAP);
            assertThat(fault.message()).contains(FileNames.segment(segment));
            assertThat(found.beganAnew() == null)
                    .as("the checkpoint behind it tells the rest")
                    .isEqualTo(segment < 4);
        }
    }

    @Test
    void aStrayFileWithTheNameOfAFarSegmentIsRefusedByNameAndNothingIsLost() throws IOException {
        fillThreeSegments();
        for (long far : new long[] {0, 0xffff_ffffL, 1L << 62, Long.MAX_VALUE, 1L << 63, -1}) {
            String stray = FileNames.segment(far);
            disk.put(stray, new byte[3]);
            assertRefused(Fault.Code.LOG_GAP, stray, this::open);
            disk.remove(stray);
        }
        try (LogStore store = open()) {
            assertThat(store.replica(GROUP).lastIndex()).isEqualTo(4);
            assertThat(store.replica(GROUP).beganAnew()).isNull();
        }
    }

    @Test
    void lostLogIsNotMistakenForANewLog() throws IOException {
        open().close();
        disk.list().stream().filter(FileNames::isSegment).forEach(disk::remove);
        assertRefused(Fault.Code.LOG_GAP, FileNames.segment(1), this::open);
    }

    @Test
    void segmentsWithoutAnIdentityAreRefused() throws IOException {
        open().close();
        disk.remove(FileNames.IDENTITY);
        assertRefused(Fault.Code.LOG_GAP, FileNames.IDENTITY, this::open);
    }

    @Test
    void shortenedSegmentIsNamed() throws IOException {
        fillThreeSegments();
        byte[] bytes = disk.bytes(FileNames.segment(2));
        for (int length : new int[] {0, 100, 512, 5000, bytes.length - 1}) {
            CrashDisk damaged = disk.copy().put(FileNames.segment(2), Arrays.copyOf(bytes, length));
            if (length == bytes.length - 1) { // nothing was ever written there
                try (LogStore store = Samples.open(damaged, 3)) {
                    assertThat(store.replica(GROUP).lastIndex()).isEqualTo(4);
                }
            } else {
                assertGap(damaged, 2);
            }
        }
    }

    @Test
    void segmentOfAnotherDirectoryIsRefused() throws IOException {
        fillThreeSegments();
        CrashDisk other = new CrashDisk();
        Samples.open(other, 77).close();
        disk.put(FileNames.segment(1), other.bytes(FileNames.segment(1)));
        assertRefused(Fault.Code.LOG_CORRUPT, FileNames.segment(1), this::open);
    }

    @Test
    void segmentsInTheWrongOrderAreRefused() throws IOException {
        fillThreeSegments();
        byte[] first = disk.bytes(FileNames.segment(1));
        disk.put(FileNames.segment(1), disk.bytes(FileNames.segment(2)))
                .put(FileNames.segment(2), first);
        assertRefused(Fault.Code.LOG_CORRUPT, FileNames.segment(1), this::open);
    }

    @Test
    void everyCorruptByteOfTheIdentityIsRefused() throws IOException {
        open().close();
        byte[] bytes = disk.bytes(FileNames.IDENTITY);
        for (int at = 0; at < bytes.length; at++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] damaged = bytes.clone();
                damaged[at] ^= (byte) (1 << bit);
                disk.put(FileNames.IDENTITY, damaged);
                assertRefused(Fault.Code.LOG_CORRUPT, "identity at offset ", this::open);
            }
        }
        for (int length = 0; length < bytes.length; length++) {
            disk.put(FileNames.IDENTITY, Arrays.copyOf(bytes, length));
            assertRefused(Fault.Code.LOG_CORRUPT, "identity at offset ", this::open);
        }
    }

    @Test
    void laterFormatVersionIsRefusedAsUnsupported() throws IOException {
        open().close();
        byte[] identity = disk.bytes(FileNames.IDENTITY);
        disk.put(FileNames.IDENTITY, with(identity, 8, 2, 16, 0));
        assertRefused(Fault.Code.INCOMPATIBLE_VERSION, "version 2", this::open);
        disk.put(FileNames.IDENTITY, identity);
        byte[] segment = disk.bytes(FileNames.segment(1));
        byte[] block = Arrays.copyOf(segment, Blocks.BYTES);
        byte[] later = with(block, Blocks.HEADER_BYTES + 8, 2, 8, 0);
        System.arraycopy(later, 0, segment, 0, later.length);
        disk.put(FileNames.segment(1), segment);
        assertRefused(Fault.Code.INCOMPATIBLE_VERSION, "version 2", this::open);
    }

    @Test
    void restoredIdentityOfTheFirstOpenDoesNotHideThatTheLogWasUsed() throws IOException {
        HostIdentity first;
        try (LogStore store = open()) {
            first = store.identity();
        }
        fillThreeSegments();
        IdentityFile.write(
                disk, new HostIdentity(first.cluster(), first.node(), first.incarnation(), 0, 0));
        assertRefused(Fault.Code.LOG_CORRUPT, FileNames.IDENTITY, this::open);
    }

    @Test
    void leftoversOfACrashAreRemoved() throws IOException {
        disk.put(SegmentFactory.TEMP_NAME, new byte[700])
                .put(FileNames.IDENTITY + AtomicFile.TEMP_SUFFIX, new byte[3]);
        open().close();
        disk.put(SnapshotName.taken(Samples.GROUP), new byte[40])
                .put(SnapshotName.fetched(Samples.GROUP), new byte[40])
                .put(SegmentFactory.TEMP_NAME, new byte[700])
                .put(FileNames.IDENTITY + AtomicFile.TEMP_SUFFIX, new byte[3]);
        open().close();
        assertThat(disk.list())
                .containsExactly("identity", FileNames.segment(1), FileNames.segment(2));
    }

    @Test
    void aSecondOpenOfTheSameDirectoryIsRefusedUntilTheFirstIsClosed() throws IOException {
        LogStore first = open();
        assertRefused(Fault.Code.DIRECTORY_LOCKED, "in use", this::open);
        first.close();
        open().close();
    }

    /**
     * With a u32 set, and the checksum made right again, at which {@code seed} stands while it is
     * taken.
     */
    private static byte[] with(byte[] bytes, int at, int value, int checksumAt, int seed) {
        byte[] changed = bytes.clone();
        ByteBuffer fields = ByteBuffer.wrap(changed).putInt(at, value).putInt(checksumAt, seed);
        CRC32C crc = new CRC32C();
        crc.update(changed);
        fields.putInt(checksumAt, (int) crc.getValue());
        return changed;
    }
}
