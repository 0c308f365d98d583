package dev.lockstep.raft.storage;

import static dev.lockstep.raft.storage.Samples.CLUSTER;
import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.io.FileSystemDisk;
import dev.lockstep.raft.storage.meta.DirectoryMark;
import dev.lockstep.raft.storage.meta.UnfinishedMove;
import dev.lockstep.raft.storage.meta.VolumeOwner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A copy of a data directory never changes the original's volume, and a moved one keeps it. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "there are no inode numbers")
class VolumeOwnershipTest {
    private Path root;
    private Path data;
    private Path volume;
    private Map<Path, Integer> before;

    @BeforeEach
    void createHost(@TempDir Path directory) throws IOException {
        root = directory.toRealPath();
        data = root.resolve("hosts/data");
        volume = root.resolve("volume");
        try (LogStore store = open(data, volume)) {
            var unused = store.replica(GROUP);
            store.append(Samples.term(GROUP, 1));
            store.append(Samples.entries(GROUP, Samples.entry(1, 1, 10)));
            store.sync();
            Samples.snapshot(store, GROUP, new LogPosition(1, 1));
        }
        before = contents(volume);
    }

    @Test
    void copyIsRefusedWhileTheOriginalIsStoppedOrRunning() throws IOException {
        Path copy = copy(data, "copy");
        assertRefused(copy);
        assertThatThrownBy(() -> StorageInspection.moveSnapshots(copy, volume, false))
                .hasMessageContaining("is a copy");
        assertThatThrownBy(() -> StorageInspection.claimSnapshotVolume(copy, volume))
                .hasMessageContaining("is a copy");
        StorageInspection.passOnSnapshotVolume(copy, copy(copy, "rescued"));
        assertOriginalIsIntact();
        LogStore running = open(data, volume);
        try (running) {
            assertRefused(copy(data, "live"));
        }
    }

    @Test
    void moveGivesACopyItsOwnSnapshots() throws IOException {
        assertMoveGivesACopyItsOwnSnapshots();
    }

    private void assertMoveGivesACopyItsOwnSnapshots() throws IOException {
        Path back = copy(data, "back");
        StorageInspection.moveSnapshots(back, null, false);
        assertThat(StorageInspection.snapshots(FileSystemDisk.at(back))).hasSize(1);
        Path moved = copy(data, "moved");
        StorageInspection.moveSnapshots(moved, root.resolve("second"), false);
        assertHasState(moved, root.resolve("second"));
        assertOriginalIsIntact();
    }

    @Test
    void copyOfBothIsIndependent() throws IOException {
        Path copy = copy(data, "copy");
        assertHasState(copy, copy(volume, "second"));
        StorageInspection.moveSnapshots(copy, null, false);
        assertOriginalIsIntact();
    }

    /** This is also what a container sees. */
    @Test
    void copyAtThePathOfTheOriginalNeedsAClaim() throws IOException {
        Path hidden = Files.move(data, root.resolve("hidden"));
        copy(hidden, "hosts/data");
        assertRefused(data);
        assertThat(contents(volume)).isEqualTo(before);
        StorageInspection.claimSnapshotVolume(data, volume);
        assertHasState(data, volume);
    }

    @ParameterizedTest
    @CsvSource({"hosts/data, hosts/renamed", "hosts, elsewhere"})
    void copyIsRefusedAfterTheOriginalWasRenamed(String from, String to) throws IOException {
        Path copy = copy(data, "copy");
        Files.move(root.resolve(from), root.resolve(to));
        assertRefused(copy);
    }

    @Test
    void renamedDirectoryKeepsItsVolumeAndProtectsIt() throws IOException {
        Path renamed = Files.move(data, root.resolve("renamed"));
        assertHasState(renamed, volume);
        assertRefused(copy(renamed, "hosts/data"));
    }

    @Test
    void copyTakesOverFromADeletedOriginal() throws IOException {
        Path copy = copy(data, "copy");
        for (Path file : Directories.list(data)) {
            Files.delete(file);
        }
        Files.delete(data);
        assertHasState(copy, volume);
    }

    @Test
    void directoryMovedWithItsVolumeOpens() throws IOException {
        Path copy = copy(data, "copy");
        Path second = copy(volume, "second");
        Files.move(root.resolve("hosts"), root.resolve("unmounted"));
        Files.move(volume, root.resolve("unmounted/volume"));
        assertHasState(copy, second);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 0, 0", "0, 0, 1, 0", "1, 0, 1, 1"})
    void newMountOrOwnerDoesNotMakeACopy(int device, int inode, int time, int volumeTime)
            throws IOException {
        FileSystemDisk disk = FileSystemDisk.at(volume);
        VolumeOwner owner = VolumeOwner.read(disk);
        new VolumeOwner(
                        owner.host(),
                        shift(owner.data(), device, inode, time),
                        owner.parent(),
                        shift(owner.volume(), 0, 0, volumeTime),
                        owner.lockInode())
                .write(disk);
        Files.move(root.resolve("hosts"), root.resolve("remounted"));
        assertHasState(root.resolve("remounted/data"), volume);
    }

    @Test
    void renumberedDiskWithChangedModesIsNoCopy() throws IOException {
        recordOtherDeviceAndTime(DirectoryMark.lockInode(data));
        assertHasState(data, volume);
        recordOtherDeviceAndTime(0); // as by 0.4
        assertHasState(data, volume);
    }

    @Test
    void otherDiskWithTheSameDirectoryInodeIsACopy() throws IOException {
        recordOtherDeviceAndTime(DirectoryMark.lockInode(data) + 1);
        assertRefused(data);
        recordOtherDeviceAndTime(DirectoryMark.lockInode(data));
        assertRefused(Files.move(root.resolve("hosts"), root.resolve("other")).resolve("data"));
    }

    private void recordOtherDeviceAndTime(long lockInode) throws IOException {
        FileSystemDisk disk = FileSystemDisk.at(volume);
        VolumeOwner owner = VolumeOwner.read(disk);
        new VolumeOwner(
                        owner.host(),
                        shift(owner.data(), 1, 0, 1),
                        owner.parent(),
                        owner.volume(),
                        lockInode)
                .write(disk);
    }

    @Test
    void volumeOfRelease03GetsItsOwnerAtTheFirstStart() throws IOException {
        Files.delete(volume.resolve("owner"));
        assertHasState(data, volume);
        assertRefused(copy(data, "copy"));
    }

    @Test
    void moveOnlyReadsAVolumeOfRelease03() throws IOException {
        Files.delete(volume.resolve("owner"));
        before = contents(volume);
        assertMoveGivesACopyItsOwnSnapshots();
    }

    @Test
    void copyMadeDuringAMoveDoesNotEmptyTheVolume() throws IOException {
        Path copy = copy(data, "copy");
        new UnfinishedMove(List.of(volume.toString())).write(FileSystemDisk.at(copy));
        StorageInspection.moveSnapshots(copy, null, false);
        assertOriginalIsIntact();
    }

    private static DirectoryMark shift(DirectoryMark mark, int device, int inode, int time) {
        return new DirectoryMark(
                mark.path(),
                mark.device() + device,
                mark.inode() + inode,
                mark.lockChangedNanos() + time);
    }

    private void assertOriginalIsIntact() throws IOException {
        assertThat(contents(volume)).isEqualTo(before);
        assertHasState(data, volume);
    }

    private void assertRefused(Path copy) {
        assertThatThrownBy(() -> open(copy, volume).close()).hasMessageContaining("is a copy");
    }

    private static void assertHasState(Path directory, Path snapshots) throws IOException {
        try (LogStore store = open(directory, snapshots)) {
            assertThat(store.replica(GROUP).snapshot()).isNotNull();
        }
    }

    private static LogStore open(Path directory, Path snapshots) throws IOException {
        return FileStorage.in(directory)
                .withSegmentBytes(Samples.SMALL_SEGMENT)
                .withSnapshotDirectory(snapshots)
                .open(CLUSTER, NODE);
    }

    /** Leaves out the lock file, whose time could equal the original's in a test this short. */
    private Path copy(Path directory, String name) throws IOException {
        Path copy = Files.createDirectory(root.resolve(name));
        for (Path file : Directories.list(directory)) {
            if (!StorageInspection.isLock(file) && !file.toString().endsWith(".tmp")) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        return copy;
    }

    private static Map<Path, Integer> contents(Path directory) throws IOException {
        Map<Path, Integer> contents = new TreeMap<>();
        for (Path file : Directories.list(directory)) {
            contents.put(file, Arrays.hashCode(Files.readAllBytes(file)));
        }
        return contents;
    }
}
