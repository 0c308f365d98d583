package dev.lockstep.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The power goes at each change of the disk that a workload makes, and then again at each that
 * reopening makes.
 *
 * <p>The workload has batches, truncations, restarts, peer boots and segment rollovers.
 *
 * <p>The production log runs on {@link CrashDisk}, which cuts the power at each create, write,
 * sync, rename, delete and directory sync. None, all or a random part of the unsynced sectors and
 * directory changes survive. The test then reopens the log, compares it with what was acknowledged,
 * and continues to use it.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>An fsync comes too late, or a directory is not synced after a rename.
 *   <li>A crash during recovery loses data (also {@code SnapshotCrashTest} and {@code
 *       OpeningTest}).
 * </ul>
 */
@Tag("simulation")
class CrashPointTest {
    private static final long SEED = 20260101;
    private static final int RANDOM_SURVIVALS = 6;
    private static final List<GroupId> GROUPS =
            List.of(GroupId.of("a"), GroupId.of("b"), GroupId.of("c"));

    @Test
    void tornWritesAtEveryFifthPointKeepAcknowledgedWrites() throws IOException {
        CrashDisk whole = new CrashDisk();
        workload(whole, new LogModel());
        for (long point = 1; point <= whole.operations(); point += 5) {
            LogModel ledger = new LogModel();
            int survival = 2 + RANDOM_SURVIVALS; // a random choice that the next test omits
            recover(crashed(point, ledger), ledger, point, survival);
        }
    }

    @Test
    @Tag("slow")
    void crashAtAnyPointKeepsAcknowledgedWritesAndInventsNone() throws IOException {
        CrashDisk whole = new CrashDisk();
        workload(whole, new LogModel());
        long points = whole.operations();
        assertThat(whole.list()).as("the workload rolls").hasSizeGreaterThan(6);
        int runs = 0;
        for (long point = 1; point <= points; point++) {
            LogModel ledger = new LogModel();
            CrashDisk disk = crashed(point, ledger);
            for (int survival = 0; survival < 2 + RANDOM_SURVIVALS; survival++) {
                recover(disk, ledger.copy(), point, survival);
                runs++;
            }
        }
        System.out.println("crash points: " + points + ", runs: " + runs);
    }

    @Test
    @Tag("long")
    void crashWhileReopeningIsSurvivedToo() throws IOException {
        CrashDisk whole = new CrashDisk();
        workload(whole, new LogModel());
        int runs = 0;
        for (long point = 1; point <= whole.operations(); point++) {
            for (int second = 1; ; second++) {
                LogModel ledger = new LogModel();
                Random random = new Random(SEED + point * 1000 + second);
                CrashDisk disk =
                        crashed(point, ledger).afterCrash(CrashDisk.Survival.random(random));
                try {
                    ledger.checkReopened(Samples.open(disk.crashAt(second), point));
                } catch (IOException e) {
                    assertThat(disk.operations()).as("%s", e).isGreaterThanOrEqualTo(second);
                }
                CrashDisk again = disk.afterCrash(CrashDisk.Survival.random(random));
                goOn(again, ledger);
                runs++;
                if (disk.operations() < second) {
                    break; // reopening has no such change
                }
            }
        }
        System.out.println("runs with a second crash: " + runs);
    }

    @Test
    @Tag("slow")
    void remainsOfATornBatchNeverMixWithALaterOneOfTheSameShape() throws IOException {
        CrashDisk base = new CrashDisk();
        LogStore first = Samples.open(base, 1);
        first.replica(GROUPS.get(0));
        first.append(Samples.term(GROUPS.get(0), 2));
        first.sync();
        first.close();
        for (int seed = 0; seed < 1000; seed++) {
            Random random = new Random(SEED + seed);
            CrashDisk disk = crashInSync(base.copy(), 1, random);
            disk = crashInSync(disk, 2, random);
            try (LogStore store = Samples.open(disk, seed)) {
                assertThat(store.replica(GROUPS.get(0)).lastIndex())
                        .as("%d", seed)
                        .isBetween(0L, 2L);
            } catch (IOException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static CrashDisk crashInSync(CrashDisk disk, long term, Random random)
            throws IOException {
        LogStore store = Samples.open(disk, term);
        long last = store.replica(GROUPS.get(0)).lastIndex();
        store.append(
                Samples.entries(
                        GROUPS.get(0), Samples.entry(Math.max(term, last), last + 1, 1200)));
        disk.crashAt(disk.operations() + 2);
        assertThatThrownBy(store::sync).isInstanceOf(IOException.class);
        return disk.afterCrash(CrashDisk.Survival.random(random));
    }

    private static void recover(CrashDisk disk, LogModel ledger, long point, int survival) {
        CrashDisk.Survival chosen =
                switch (survival) {
                    case 0 -> CrashDisk.Survival.nothing();
                    case 1 -> CrashDisk.Survival.everything();
                    default -> CrashDisk.Survival.random(new Random(SEED + point * 100 + survival));
                };
        try {
            goOn(disk.afterCrash(chosen), ledger);
        } catch (IOException | AssertionError e) {
            throw new AssertionError("crash point " + point + ", survival " + survival, e);
        }
    }

    private static CrashDisk crashed(long point, LogModel ledger) {
        CrashDisk disk = new CrashDisk().crashAt(point);
        try {
            workload(disk, ledger);
        } catch (IOException e) {
            assertThat(disk.operations()).as("%s", e).isGreaterThanOrEqualTo(point);
        }
        return disk;
    }

    /** Opens, checks, writes more, and finds that again. */
    private static void goOn(CrashDisk disk, LogModel ledger) throws IOException {
        LogStore store = Samples.open(disk, 99);
        ledger.checkReopened(store);
        ledger.make(store, GROUPS.get(0));
        write(store, ledger, GROUPS.get(0), 3000, 2);
        ledger.sync(store);
        store.close();
        LogStore last = Samples.open(disk, 100);
        ledger.checkReopened(last);
        last.close();
    }

    private static void workload(CrashDisk disk, LogModel ledger) throws IOException {
        Random random = new Random(SEED);
        for (int boot = 0; boot < 2; boot++) {
            LogStore store = Samples.open(disk, boot);
            ledger.checkReopened(store);
            ledger.meetPeer(store);
            ledger.meetPeer(store);
            for (GroupId group : GROUPS) {
                ledger.make(store, group);
                ledger.append(
                        store,
                        new ReplicaWrite(group, Samples.founding(boot == 1), null, 0, List.of()));
            }
            for (int i = 0; i < 18; i++) {
                for (int writes = random.nextInt(3) + 1; writes > 0; writes--) {
                    GroupId group = GROUPS.get(random.nextInt(GROUPS.size()));
                    write(
                            store,
                            ledger,
                            group,
                            random.nextInt(8) == 0 ? 6000 : 700,
                            random.nextInt(4));
                }
                int meanwhile = random.nextInt(3);
                ledger.sync(
                        store,
                        () -> {
                            for (int left = meanwhile; left > 0; left--) {
                                GroupId group = GROUPS.get(random.nextInt(GROUPS.size()));
                                int bytes = random.nextInt(8) == 0 ? 6000 : 700;
                                write(store, ledger, group, bytes, random.nextInt(4));
                            }
                        });
            }
            write(store, ledger, GROUPS.get(0), 100, 1);
            store.close();
        }
    }

    /** A new term, a truncation where there is something to cut, and some entries. */
    private static void write(LogStore store, LogModel ledger, GroupId group, int bytes, int count)
            throws IOException {
        LogModel.State state = ledger.last(group);
        long term = state.hardState().term() + 1;
        ReplicaId vote = term % 2 == 0 ? Samples.replica("n2", 2) : null;
        int size = state.entries().size();
        long cut = term % 3 == 0 && size > 2 ? size - 1 : 0;
        long next = cut > 0 ? cut : size + 1;
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            entries.add(Samples.entry(term, next + i, bytes));
        }
        ledger.append(
                store, new ReplicaWrite(group, null, new HardState(term, vote), cut, entries));
    }
}
