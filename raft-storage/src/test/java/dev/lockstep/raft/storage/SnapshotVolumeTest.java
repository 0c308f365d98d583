package dev.lockstep.raft.storage;

import static dev.lockstep.raft.storage.Samples.CLUSTER;
import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.CrashDisk.Survival;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.volume.SnapshotMover;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log and its snapshot volume open only together, and survive crashes and moves. */
class SnapshotVolumeTest {
    private final Random random = new Random(1);
    private CrashDisk log = new CrashDisk();
    private CrashDisk volume = new CrashDisk();

    private LogStore open(Disk disk, @Nullable Disk snapshots) throws IOException {
        FileStorage storage = FileStorage.on(disk, random).withSegmentBytes(Samples.SMALL_SEGMENT);
        return (snapshots == null ? storage : storage.withSnapshotDisk(snapshots))
                .open(CLUSTER, NODE);
    }

    /** Appends an entry, takes a snapshot of it and drops it from the log. */
    private static void compact(LogStore store) throws IOException {
        long index = store.replica(GROUP).lastIndex() + 1;
        store.append(Samples.term(GROUP, 1));
        store.append(Samples.entries(GROUP, Samples.entry(1, index, 10)));
        store.sync();
        LogPosition position = new LogPosition(1, index);
        Samples.snapshot(store, GROUP, position);
        store.append(new ReplicaWrite(GROUP, null, null, 0, position, List.of()));
        store.sync();
    }

    private void run(Disk disk, @Nullable Disk snapshots) throws IOException {
        try (LogStore store = open(disk, snapshots)) {
            compact(store);
        }
    }

    private void assertHasState(Disk disk, @Nullable Disk snapshots) throws IOException {
        try (LogStore store = open(disk, snapshots)) {
            assertThat(store.replica(GROUP).snapshot()).isNotNull();
        }
    }

    private void assertRefused(CrashDisk disk, @Nullable CrashDisk snapshots, String message) {
        CrashDisk other = snapshots == null ? disk : snapshots;
        long before = disk.operations() + other.operations();
        assertThatThrownBy(() -> open(disk, snapshots))
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e -> assertThat(e.fault().code()).isEqualTo(Fault.Code.WRONG_DIRECTORY))
                .hasMessageContaining(message);
        assertThat(disk.operations() + other.operations()).isEqualTo(before);
    }

    private SnapshotMover mover(Disk present) throws IOException {
        return new SnapshotMover(log, location -> present, random);
    }

    @Test
    void snapshotsAreWrittenToAndRemovedFromTheVolume() throws IOException {
        run(log, volume);
        assertThat(StorageInspection.snapshots(log)).isEmpty();
        assertThat(StorageInspection.snapshots(volume)).hasSize(1);
        try (LogStore store = open(log, volume)) {
            assertThat(store.volumes())
                    .extracting(LogStore.Volume::contents)
                    .containsExactly("log", "snapshot");
            store.remove(GROUP);
        }
        assertThat(volume.list()).containsExactly("identity");
    }

    @Test
    void rateLimitOfTheVolumeCanBeChanged() throws IOException {
        try (LogStore store = open(log, volume)) {
            store.snapshots().bytesPerSecond(1 << 20);
            assertThat(store.snapshots().bytesPerSecond()).hasValue(1 << 20);
        }
    }

    @Test
    void mismatchedVolumesAreRefusedUnchanged() throws IOException {
        run(log, volume);
        CrashDisk otherLog = new CrashDisk();
        CrashDisk otherVolume = new CrashDisk();
        run(otherLog, otherVolume);
        CrashDisk single = new CrashDisk();
        run(single, null);

        assertRefused(log, new CrashDisk(), "is missing, empty");
        assertRefused(log, otherVolume, "holds the snapshots of");
        assertRefused(log, otherLog, "is a host's data directory");
        assertRefused(volume, log, "exchanged");
        assertRefused(new CrashDisk(), volume, "Mount the log volume");
        assertRefused(log, null, "no snapshot directory is configured");
        assertRefused(single, new CrashDisk(), "beside the log");
        assertRefused(log.copy().remove("snapshot-volume"), volume, "is gone");
        assertRefused(new CrashDisk(), volume.copy().remove("identity"), "owner is unknown");
        assertHasState(log, volume);
    }

    @Test
    void copyFromOneSnapshotEarlierIsRefusedAfterACrash() throws IOException {
        try (LogStore store = open(log, volume)) {
            compact(store);
            CrashDisk oldLog = log.copy();
            CrashDisk oldVolume = volume.copy();
            compact(store);
            assertRefused(log.afterCrash(Survival.nothing()), oldVolume, "older or diverged");
            assertRefused(oldLog, volume.afterCrash(Survival.nothing()), "older copy of the log");
        }
    }

    @Test
    void divergedCopiesDoNotMix() throws IOException {
        run(log, volume);
        CrashDisk twinLog = log.copy();
        CrashDisk twinVolume = volume.copy();
        run(log, volume);
        run(twinLog, twinVolume);
        assertRefused(log, twinVolume, "older or diverged");
    }

    @Test
    void fullSnapshotVolumeDoesNotStopTheLog() throws IOException {
        run(log, volume);
        try (LogStore store = open(log, volume.room(CrashDisk.Space.FOR_NO_MORE))) {
            assertThatThrownBy(() -> compact(store)).isInstanceOf(DiskFullException.class);
            assertThat(store.diskFull()).isNull();
            volume.room(CrashDisk.Space.ENOUGH);
            compact(store);
        }
        assertHasState(log, volume);
    }

    private interface Work {
        void run() throws IOException;
    }

    /** Crashes at each change of either disk, and checks each random outcome. */
    private void crashEverywhere(Work prepare, Work work, Work check) throws IOException {
        int crashes = 0;
        for (boolean inLog : new boolean[] {true, false}) {
            boolean finished = false;
            for (int step = 1; !finished; step++) {
                log = new CrashDisk();
                volume = new CrashDisk();
                prepare.run();
                CrashDisk victim = inLog ? log : volume;
                long at = victim.operations() + step;
                victim.crashAt(at);
                try {
                    work.run();
                } catch (IOException e) {
                    assertThat(victim.operations()).as("%s", e).isGreaterThanOrEqualTo(at);
                    crashes++;
                }
                finished = victim.operations() < at;
                CrashDisk crashedLog = log;
                CrashDisk crashedVolume = volume;
                for (int outcome = 0; outcome < 4; outcome++) {
                    Survival survival = outcome == 0 ? Survival.nothing() : Survival.random(random);
                    log = crashedLog.afterCrash(survival);
                    volume = crashedVolume.afterCrash(survival);
                    check.run();
                }
            }
        }
        assertThat(crashes).isGreaterThan(10);
    }

    @Test
    void pairOpensAfterACrashInTheFirstStartOrASnapshot() throws IOException {
        crashEverywhere(
                () -> {},
                () -> run(log, volume),
                () -> {
                    try (LogStore store = open(log, volume)) {
                        boolean hasSnapshot = store.replica(GROUP).snapshot() != null;
                        assertThat(store.written(GROUP).base().index())
                                .isLessThanOrEqualTo(hasSnapshot ? 1 : 0);
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void interruptedMoveLosesNothingAndCanBeRepeatedOrUndone(boolean back) throws IOException {
        crashEverywhere(
                () -> run(log, back ? volume : null),
                () -> move(back),
                () -> {
                    assertOpensWholeOrRefuses(null);
                    assertOpensWholeOrRefuses(volume.copy());
                    boolean endsBack = random.nextBoolean();
                    move(endsBack);
                    assertHasState(log, endsBack ? null : volume);
                });
    }

    @Test
    void interruptedMoveBetweenVolumesLeavesSnapshotsOnOnlyOne() throws IOException {
        for (int victim = 0; victim < 3; victim++) {
            boolean finished = false;
            for (int step = 1; !finished; step++) {
                List<CrashDisk> disks = List.of(new CrashDisk(), new CrashDisk(), new CrashDisk());
                run(disks.get(0), new Named(disks.get(1), "1"));
                long at = disks.get(victim).operations() + step;
                disks.get(victim).crashAt(at);
                try {
                    moveAmong(disks, 2);
                    finished = true;
                } catch (IOException e) {
                    assertThat(disks.get(victim).operations()).isGreaterThanOrEqualTo(at);
                }
                // The move is given up, or repeated.
                for (int end = 1; end <= 2; end++) {
                    List<CrashDisk> left =
                            disks.stream().map(d -> d.afterCrash(Survival.random(random))).toList();
                    if (!StorageInspection.snapshots(left.get(1)).isEmpty()
                            && !StorageInspection.snapshots(left.get(2)).isEmpty()) {
                        assertRefused(left.get(0), left.get(end), "lockstep storage discard");
                    }
                    int kept =
                            end == 2
                                    ? 2
                                    : Integer.parseInt(
                                            String.valueOf(
                                                    StorageInspection.snapshotDirectory(
                                                            left.get(0))));
                    moveAmong(left, kept);
                    assertHasState(left.get(0), left.get(kept));
                    assertThat(StorageInspection.snapshots(left.get(3 - kept))).isEmpty();
                }
            }
        }
    }

    private record Named(Disk disk, String name) implements DelegatingDisk {
        @Override
        public String toString() {
            return name;
        }
    }

    /** The first disk is the log, and the others are volumes named by their index. */
    private void moveAmong(List<CrashDisk> disks, int target) throws IOException {
        SnapshotMover.Volumes volumes = name -> new Named(disks.get(Integer.parseInt(name)), name);
        new SnapshotMover(disks.get(0), volumes, random)
                .moveTo(volumes.at(String.valueOf(target)), false);
    }

    private void assertOpensWholeOrRefuses(@Nullable Disk snapshots) throws IOException {
        try {
            assertHasState(log.copy(), snapshots);
        } catch (StorageException e) {
            assertThat(e.fault().code()).isEqualTo(Fault.Code.WRONG_DIRECTORY);
        }
    }

    private void move(boolean back) throws IOException {
        if (back) {
            mover(volume).moveBack(false);
        } else {
            mover(volume).moveTo(volume, false);
        }
    }

    @Test
    void movingThereAndBackRestoresTheDefaultLayout() throws IOException {
        run(log, null);
        CrashDisk before = log.copy();
        CrashDisk second = new CrashDisk();
        move(false);
        mover(volume).moveTo(second, false);
        mover(second).moveBack(false);
        assertThat(log.list()).isEqualTo(before.list());
        log.list().forEach(name -> assertThat(log.bytes(name)).isEqualTo(before.bytes(name)));
        assertThat(volume.list()).isEmpty();
        assertThat(second.list()).isEmpty();
    }

    @Test
    void lostVolumeIsReplacedAndTheReplicaKeepsItsIncarnation() throws IOException {
        run(log, volume);
        CrashDisk oldLog = log.copy();
        Object id;
        try (LogStore store = open(log, volume)) {
            id = store.replica(GROUP).id();
        }
        CrashDisk fresh = new CrashDisk();
        assertThatThrownBy(() -> mover(volume).moveTo(fresh, true))
                .hasMessageContaining("not lost");
        assertThatThrownBy(() -> new SnapshotMover(oldLog, at -> volume, random).moveBack(true))
                .hasMessageContaining("older copy of the log");
        mover(fresh).moveTo(fresh, true);
        try (LogStore store = open(log, fresh)) {
            assertThat(store.replica(GROUP).id()).isEqualTo(id);
            assertThat(store.replica(GROUP).snapshot()).isNull();
        }
        assertRefused(log, volume, "older or diverged");
    }

    private static FileStorage files(Path data, Path snapshots) {
        return FileStorage.in(data)
                .withSegmentBytes(Samples.SMALL_SEGMENT)
                .withSnapshotDirectory(snapshots);
    }

    @Test
    void nestedOrSharedDirectoriesAreRefused(@TempDir Path root) throws IOException {
        Path data = root.resolve("data");
        for (Path nested : List.of(data, root, data.resolve("snapshots"))) {
            assertThatThrownBy(() -> files(data, nested).open(CLUSTER, NODE))
                    .hasMessageContaining("nested");
        }
        Path snapshots = root.resolve("snapshots");
        files(data, snapshots).open(CLUSTER, NODE).close();
        assertThatThrownBy(
                        () -> files(root.resolve("n2"), snapshots).open(CLUSTER, NodeId.of("n2")))
                .hasMessageContaining("snapshot volume of node 'n1'");
    }

    @Test
    void nothingIsWrittenToTheMountPointOfAVanishedVolume(@TempDir Path root) throws IOException {
        Path snapshots = root.resolve("snapshots");
        Files.createDirectories(snapshots.resolve("lost+found"));
        FileStorage storage = files(root.resolve("data"), snapshots);
        try (LogStore store = storage.open(CLUSTER, NODE)) {
            compact(store);
            var id = store.snapshots().list(GROUP).get(0);
            Files.move(snapshots, root.resolve("away"));
            Files.createDirectory(snapshots);
            assertThatThrownBy(() -> store.snapshots().open(GROUP, id))
                    .hasMessageContaining("is unavailable");
            assertThatThrownBy(() -> Samples.snapshot(store, GROUP, new LogPosition(1, 2)))
                    .hasMessageContaining("is unavailable");
            assertThatThrownBy(() -> compact(store)).hasMessageContaining("is unavailable");
        }
        assertThatThrownBy(() -> storage.open(CLUSTER, NODE)).hasMessageContaining("Mount");
        assertThat(snapshots).isEmptyDirectory();
        try (LogStore store =
                files(root.resolve("data"), root.resolve("away")).open(CLUSTER, NODE)) {
            assertThat(store.replica(GROUP).snapshot()).isNotNull();
        }
    }
}
