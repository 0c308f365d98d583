package dev.lockstep.raft.storage.wal;

import static dev.lockstep.raft.storage.Samples.entries;
import static dev.lockstep.raft.storage.Samples.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.StoredReplica;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.io.FileNames;
import dev.lockstep.raft.storage.snapshot.SnapshotName;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Removing a group's replica from the log breaks no promise that it has made.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A removed group reappears (also {@code RemovedGroupTest}).
 * </ul>
 */
class RemovalTest {
    private static final long SEED = 20260303;
    private static final int SURVIVALS = 6;
    private static final GroupId GONE = GroupId.of("gone");
    private static final GroupId STAYS = GroupId.of("stays");
    private static final LogPosition SNAPSHOT = new LogPosition(2, 4);

    private final CrashDisk disk = new CrashDisk();

    /** Both groups are founded, have voted, and hold entries 5 to 8 behind a snapshot. */
    private static void fill(LogStore store) throws IOException {
        for (GroupId group : List.of(GONE, STAYS)) {
            RecoveredReplica unusedReplica = store.replica(group);
            store.append(
                    new ReplicaWrite(
                            group,
                            Samples.founding(true),
                            new HardState(2, Samples.replica("n2", 2)),
                            0,
                            List.of()));
            for (int index = 1; index <= 8; index++) {
                store.append(entries(group, entry(2, index, 900)));
            }
            store.sync();
            Samples.snapshot(store, group, SNAPSHOT);
            store.append(new ReplicaWrite(group, null, null, 0, SNAPSHOT, List.of()));
            store.sync();
        }
    }

    private static void checkStays(LogStore store) throws IOException {
        RecoveredReplica replica = store.replica(STAYS);
        assertThat(replica.hardState().term()).isEqualTo(2);
        assertThat(replica.snapshot()).isNotNull();
        assertThat(replica.beganAnew()).isNull();
        assertThat(store.read(STAYS, 5, 100_000))
                .startsWith(entry(2, 5, 900), entry(2, 6, 900), entry(2, 7, 900), entry(2, 8, 900));
    }

    private static void checkIsAnother(LogStore store, ReplicaId before) throws IOException {
        RecoveredReplica replica = store.replica(GONE);
        assertThat(replica.id()).isNotEqualTo(before);
        assertThat(replica.hardState()).isEqualTo(HardState.INITIAL);
        assertThat(replica.lastIndex()).isZero();
        assertThat(replica.snapshot()).isNull();
        assertThat(replica.founding()).isNull();
        Fault why = replica.beganAnew();
        assertThat(why).as("so it founds no group").isNotNull();
        assertThat(why.code()).isEqualTo(Fault.Code.AMNESIA);
    }

    private static Set<Long> groupsWithSnapshots(CrashDisk disk) {
        Set<Long> keys = new HashSet<>();
        disk.list().stream()
                .filter(SnapshotName::isPublished)
                .forEach(name -> keys.add(SnapshotName.groupKey(name)));
        return keys;
    }

    @Test
    void removedReplicaLeavesNothingAndReturnsAsANewIncarnationBeforeAndAfterRestart()
            throws IOException {
        ReplicaId before;
        ReplicaId after;
        try (LogStore store = Samples.open(disk, 1)) {
            fill(store);
            before = store.replica(GONE).id();
            assertThat(store.replicas())
                    .extracting(StoredReplica::group, StoredReplica::replica)
                    .contains(tuple(GONE, before));
            assertThat(store.replicas()).allMatch(kept -> kept.entries() == 4);
            assertThat(store.replicas()).allMatch(kept -> kept.bytes() > 4 * 900);
            store.remove(GONE);
            assertThat(store.replicas()).extracting(StoredReplica::group).containsExactly(STAYS);
            assertThat(store.holds(STAYS.key())).isTrue();
            assertThat(store.holds(GONE.key())).isFalse();
            assertThat(groupsWithSnapshots(disk)).containsExactly(STAYS.key());
            assertThatThrownBy(() -> store.append(Samples.term(GONE, 3)))
                    .isInstanceOf(IllegalArgumentException.class);
            checkStays(store);
        }
        try (LogStore store = Samples.open(disk, 2)) {
            assertThat(store.replicas()).extracting(StoredReplica::group).containsExactly(STAYS);
            checkIsAnother(store, before);
            after = store.replica(GONE).id();
            store.append(Samples.term(GONE, 7));
            store.append(entries(GONE, entry(7, 1, 10)));
            store.sync();
            checkStays(store);
        }
        try (LogStore store = Samples.open(disk, 3)) {
            assertThat(store.replica(GONE).id()).isEqualTo(after);
            assertThat(store.replica(GONE).beganAnew()).as("for ever").isNotNull();
            assertThat(store.read(GONE, 1, 1000)).containsExactly(entry(7, 1, 10));
            store.remove(GONE);
            checkIsAnother(store, after);
        }
    }

    /** Deleted names are in the system's memory first, and the group is open again at once. */
    @Test
    void snapshotOfARemovedReplicaIsNotInheritedAfterPowerLoss() throws IOException {
        LogStore store = Samples.open(disk, 1);
        fill(store);
        store.remove(GONE);
        ReplicaId after = store.replica(GONE).id();
        store.append(Samples.term(GONE, 3));
        store.sync();
        try (LogStore next = Samples.open(disk.afterCrash(CrashDisk.Survival.nothing()), 2)) {
            RecoveredReplica found = next.replica(GONE);
            assertThat(found.id()).isEqualTo(after);
            assertThat(found.hardState().term()).isEqualTo(3);
            assertThat(found.snapshot()).isNull();
            assertThat(found.base()).isEqualTo(LogPosition.ZERO);
        }
    }

    /** What a failed sync should have written is read until the power goes, and gone then. */
    @Test
    void noSnapshotIsDeletedForARemovalThatIsNotDurable() throws IOException {
        boolean fails = true;
        for (int which = 1; fails; which++) {
            CrashDisk failing = new CrashDisk();
            LogStore store = Samples.open(failing, 1);
            fill(store);
            ReplicaId before = store.replica(GONE).id();
            failing.failAt(failing.operations() + 2); // after the write
            assertThatThrownBy(() -> store.remove(GONE)).hasMessageContaining("injected failure");
            failing.afterKill().failAt(failing.operations() + which);
            try {
                Samples.open(failing, 2).close();
                fails = false;
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("injected failure");
            }
            CrashDisk after = failing.afterCrash(CrashDisk.Survival.everything());
            try (LogStore last = Samples.open(after, 3)) {
                RecoveredReplica found = last.replica(GONE);
                assertThat(found.lacksState()).as("change %d", which).isFalse();
                assertThat(found.id().equals(before)).isEqualTo(found.snapshot() != null);
            }
        }
    }

    /** While its group is open nowhere here, nobody cuts its log, and that keeps all behind it. */
    @Test
    void removalFreesTheReplicasSegments() throws IOException {
        try (LogStore store = Samples.open(disk, 1)) {
            fill(store);
            for (int index = 9; index < 200; index++) {
                store.append(entries(STAYS, entry(2, index, 900)));
                store.sync();
            }
            LogPosition last = new LogPosition(2, 199);
            Samples.snapshot(store, STAYS, last);
            store.append(new ReplicaWrite(STAYS, null, null, 0, last, List.of()));
            store.sync();
            assertThat(disk.list()).as("kept by the other group").contains(FileNames.segment(1));
            store.remove(GONE);
            store.sync();
            assertThat(disk.list().stream().filter(FileNames::isSegment).count()).isLessThan(4);
        }
        try (LogStore store = Samples.open(disk, 2)) {
            assertThat(store.replica(GONE).beganAnew()).as("known without them").isNotNull();
        }
    }

    @Test
    void aBlankReplicaKeepsItsIncarnationAndIsNotListed() throws IOException {
        try (LogStore store = Samples.open(disk, 1)) {
            ReplicaId made = store.replica(GONE).id();
            assertThat(store.replicas()).isEmpty();
            store.remove(GONE);
            store.remove(GroupId.of("never-seen"));
            assertThat(store.replica(GONE).id()).isEqualTo(made);
            assertThat(store.replica(GONE).beganAnew()).isNull();
            assertThat(store.replica(GroupId.of("never-seen")).beganAnew()).isNull();
        }
    }

    @Test
    void removalOnAFullDiskCompletesWithTheNextSync() throws IOException {
        try (LogStore store = Samples.open(disk, 1)) {
            fill(store);
            ReplicaId before = store.replica(GONE).id();
            disk.room(CrashDisk.Space.NONE);
            assertThatThrownBy(() -> store.remove(GONE)).isInstanceOf(DiskFullException.class);
            assertThat(groupsWithSnapshots(disk)).as("not before").contains(GONE.key());
            disk.room(CrashDisk.Space.ENOUGH);
            store.remove(GONE);
            assertThat(groupsWithSnapshots(disk)).containsExactly(STAYS.key());
            checkIsAnother(store, before);
            checkStays(store);
        }
    }

    /**
     * Removes, makes another, and goes on until a checkpoint tells of it; tells what is promised.
     */
    private static final class Run {
        ReplicaId first;
        boolean isRemoved;
        ReplicaId second;

        void on(CrashDisk disk) throws IOException {
            LogStore store = Samples.open(disk, 1);
            fill(store);
            first = store.replica(GONE).id();
            store.remove(GONE);
            isRemoved = true;
            store.append(entries(STAYS, entry(2, 9, 12_000)));
            store.append(entries(STAYS, entry(2, 10, 12_000)));
            store.sync();
            ReplicaId made = store.replica(GONE).id();
            second = made;
            store.append(Samples.term(GONE, 3));
            store.append(entries(GONE, entry(3, 1, 9_000)));
            store.sync();
            store.append(entries(STAYS, entry(2, 11, 12_000)));
            store.sync();
            store.close();
        }

        void check(CrashDisk disk) throws IOException {
            try (LogStore store = Samples.open(disk, 2)) {
                if (first == null) {
                    return; // the crash came while it was filled
                }
                checkStays(store);
                if (!isRemoved && store.replicas().size() == 2) {
                    RecoveredReplica whole = store.replica(GONE);
                    assertThat(whole.id()).isEqualTo(first);
                    assertThat(whole.hardState().term()).isEqualTo(2);
                    assertThat(whole.snapshot()).isNotNull();
                    assertThat(store.read(GONE, 5, 100_000)).hasSize(4);
                    return;
                }
                RecoveredReplica found = store.replica(GONE);
                assertThat(found.id()).isNotEqualTo(first);
                assertThat(found.beganAnew()).isNotNull();
                assertThat(found.snapshot()).isNull();
                if (second != null) {
                    assertThat(found.id()).isEqualTo(second);
                }
                if (found.hardState().term() == 0) {
                    assertThat(groupsWithSnapshots(disk)).containsExactly(STAYS.key());
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void removalIsAtomicAcrossACrashAtAnyPoint() throws IOException {
        CrashDisk whole = new CrashDisk();
        new Run().on(whole);
        int runs = 0;
        for (long point = 1; point <= whole.operations(); point++) {
            for (int survival = 0; survival < SURVIVALS; survival++) {
                CrashDisk crashing = new CrashDisk().crashAt(point);
                Run run = new Run();
                try {
                    run.on(crashing);
                } catch (IOException e) {
                    assertThat(crashing.operations()).as("%s", e).isGreaterThanOrEqualTo(point);
                }
                Random random = new Random(SEED + point * 100 + survival);
                CrashDisk.Survival chosen =
                        survival == 0
                                ? CrashDisk.Survival.nothing()
                                : survival == 1
                                        ? CrashDisk.Survival.everything()
                                        : CrashDisk.Survival.random(random);
                try {
                    run.check(crashing.afterCrash(chosen));
                } catch (IOException | AssertionError e) {
                    throw new AssertionError("crash point " + point + ", " + survival, e);
                }
                runs++;
            }
        }
        System.out.println("crash points of a removal: " + whole.operations() + ", runs: " + runs);
    }

    /** Whatever block rots, what the group's next replica has of a state is kept, if only aside. */
    @Test
    void noCorruptionErasesTheSnapshotsOfTheReplicaThatCameAfterARemovedOne() throws IOException {
        try (LogStore store = Samples.open(disk, 1)) {
            fill(store);
            store.remove(GONE);
            ReplicaId unusedId = store.replica(GONE).id();
            store.append(Samples.term(GONE, 3));
            store.sync();
            Samples.snapshot(store, GONE, new LogPosition(3, 7));
        }
        for (String name : disk.list().stream().filter(FileNames::isSegment).toList()) {
            for (int at = 100; at < disk.bytes(name).length; at += CrashDisk.SECTOR_BYTES) {
                CrashDisk damaged = disk.copy();
                damaged.flip(name, at);
                Samples.open(damaged, 2).close();
                Samples.open(damaged, 3).close(); // behind what the one before said of the damage
                assertThat(damaged.list())
                        .as("%s at %d", name, at)
                        .anyMatch(file -> file.contains(SnapshotName.prefix(GONE)));
            }
        }
    }

    /** Whatever block rots, the replica that was removed votes for nobody again. */
    @Test
    void noCorruptionBringsARemovedReplicaBack() throws IOException {
        Run run = new Run();
        run.on(disk);
        int opened = 0;
        for (String name : disk.list().stream().filter(FileNames::isSegment).toList()) {
            for (int at = 100; at < disk.bytes(name).length; at += CrashDisk.SECTOR_BYTES) {
                CrashDisk damaged = disk.copy();
                damaged.flip(name, at);
                try (LogStore store = Samples.open(damaged, 2)) {
                    RecoveredReplica found = store.replica(GONE);
                    assertThat(found.id()).as("%s at %d", name, at).isNotEqualTo(run.first);
                    assertThat(found.beganAnew()).as("%s at %d", name, at).isNotNull();
                    opened++;
                }
            }
        }
        System.out.println("damaged blocks behind a removal: " + opened);
    }
}
