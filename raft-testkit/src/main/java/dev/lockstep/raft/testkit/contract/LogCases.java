package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.spi.ReplicaWrite;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests appending, reading, truncation, compaction and their recovery. */
abstract class LogCases extends StorageCases {
    /** A restore raises terms to such values. */
    private static final long LARGE_TERM = 1L << 41;

    LogCases(StorageContract contract) {
        super(contract);
    }

    @Test
    void everyPartOfAWriteIsRecovered() throws IOException {
        List<Entry> entries = Samples.entriesOfEveryKind();
        store().append(new ReplicaWrite(GROUP, Samples.FOUNDING, VOTED, 0, entries));
        checkLog(GROUP, entries, "LogStore.read must return unsynced entries");
        List<LogPosition> terms = List.of(new LogPosition(1, 1), new LogPosition(3, 3));
        assertEquals(
                new WrittenLog(VOTED, LogPosition.ZERO, terms, entries.size()),
                store().written(GROUP),
                "LogStore.written must report what append accepted");
        RecoveredReplica replica = syncAndRecover();
        assertEquals(
                VOTED, replica.hardState(), "the term, vote and lease promise must be recovered");
        assertEquals(
                Samples.FOUNDING, replica.founding(), "the bootstrap record must be recovered");
        assertEquals(terms, replica.terms(), "terms must list the first entry of each term");
        assertEquals(entries.size(), replica.lastIndex(), "the last index must be recovered");
        assertEquals(
                entries.stream().filter(entry -> entry.kind() == EntryKind.CONFIGURATION).toList(),
                replica.configurations(),
                "configurations must list the retained configuration entries");
        checkLog(GROUP, entries, "synced entries must be recovered");
    }

    @Test
    void absentPartsOfAWriteChangeNothing() throws IOException {
        store().append(new ReplicaWrite(GROUP, Samples.FOUNDING, VOTED, 0, List.of()));
        store().append(
                        new ReplicaWrite(
                                GROUP,
                                Samples.FOUNDING.completed(),
                                VOTED.withTerm(6),
                                0,
                                List.of()));
        store().append(new ReplicaWrite(GROUP, null, null, 0, Samples.entries(6, 1, 1)));
        RecoveredReplica replica = syncAndRecover();
        assertEquals(
                VOTED.withTerm(6),
                replica.hardState(),
                "the last hard state written must be recovered");
        assertEquals(
                Samples.FOUNDING.completed(),
                replica.founding(),
                "the last bootstrap record written must be recovered");
    }

    @Test
    void voteWithinAStoredTermIsRecovered() throws IOException {
        HardState entered = new HardState(LARGE_TERM, null);
        HardState voted = entered.withVote(Samples.replica(Samples.N2));
        HardState promised = voted.withPromise(10_000_000_000L);
        for (HardState next :
                List.of(entered, voted, promised, promised.withTerm(LARGE_TERM + 1))) {
            store().append(new ReplicaWrite(GROUP, null, next, 0, List.of()));
            assertEquals(
                    next,
                    syncAndRecover().hardState(),
                    "every change of the hard state must be stored, also within one term");
        }
    }

    @Test
    void witnessEntriesAreRecovered() throws IOException {
        List<Entry> entries = Samples.entriesOfEveryKind().stream().map(Entry::forWitness).toList();
        store().replica(OTHER, true);
        append(OTHER, entries);
        syncAndRecover();
        store().replica(OTHER, true);
        checkLog(OTHER, entries, "a witness's entries must be recovered");
    }

    @Test
    void largeEntryIsRecovered() throws IOException {
        Payload payload = Samples.payload(RaftOptions.defaults().maxPayloadBytes());
        List<Entry> entries = List.of(new Entry(1, 1, EntryKind.COMMAND, 1, payload));
        append(GROUP, entries);
        syncAndRecover();
        checkLog(GROUP, entries, "an entry of the default maxPayloadBytes must be recovered");
    }

    @Test
    void readObeysItsLimits() throws IOException {
        List<Entry> entries = Samples.entries(1, 1, 10);
        append(GROUP, entries);
        int limit = entries.get(0).weightBytes() + entries.get(1).weightBytes() - 1;
        assertEquals(
                entries.subList(0, 1),
                store().read(GROUP, 1, limit),
                "LogStore.read must keep the total Entry.weightBytes within maxBytes");
        assertEquals(
                entries.subList(4, 5),
                store().read(GROUP, 5, 1),
                "LogStore.read must return the first entry even if it exceeds maxBytes");
        checkAbsent(0);
        checkAbsent(11);
    }

    @Test
    void inconsistentWriteChangesNothing() throws IOException {
        append(GROUP, Samples.entries(1, 1, 3));
        for (long first : new long[] {3, 5}) {
            ReplicaWrite write =
                    new ReplicaWrite(
                            GROUP, null, VOTED.withTerm(6), 0, Samples.entries(6, first, first));
            assertThrows(
                    IllegalArgumentException.class,
                    () -> store().append(write),
                    "LogStore.append must reject entry " + first + " after entry 3");
        }
        store().append(new ReplicaWrite(GROUP, null, null, 0, Samples.entries(1, 4, 4)));
        String rule = "a rejected write must change nothing";
        assertEquals(VOTED, syncAndRecover().hardState(), rule);
        checkLog(GROUP, Samples.entries(1, 1, 4), rule);
    }

    @Test
    void truncatedEntriesNeverReturn() throws IOException {
        List<Entry> former = Samples.entriesOfEveryKind();
        append(GROUP, former);
        store().sync();
        store().append(new ReplicaWrite(GROUP, null, null, 2, Samples.entries(4, 2, 3)));
        store().append(new ReplicaWrite(GROUP, null, null, 3, List.of()));
        List<Entry> expected = List.of(former.get(0), Samples.entries(4, 2, 2).get(0));
        String rule = "truncateFrom must discard the log's suffix";
        checkLog(GROUP, expected, rule);
        RecoveredReplica replica = syncAndRecover();
        checkLog(GROUP, expected, rule + " durably");
        checkAbsent(3);
        assertEquals(
                expected.stream().map(Entry::position).toList(),
                replica.terms(),
                rule + " and its terms");
        assertEquals(List.of(), replica.configurations(), rule + " and its configurations");
        assertTrue(
                replica.lastTimestampMillis() >= former.get(former.size() - 1).timestampMillis(),
                "lastTimestampMillis must cover former entries too");
    }

    @Test
    void shorterReplacementLeavesNoOldTail() throws IOException {
        append(GROUP, Samples.entries(1, 1, 10));
        store().sync();
        List<Entry> replacement = Samples.entries(2, 4, 5);
        store().append(new ReplicaWrite(GROUP, null, null, 4, replacement));
        String rule = "truncateFrom must discard the whole suffix, not only overwrite entries";
        checkLog(GROUP, replacement, rule);
        assertEquals(5, syncAndRecover().lastIndex(), rule);
        checkLog(GROUP, replacement, rule);
        checkAbsent(6);
    }

    @Test
    void commandsReplaceATruncatedConfiguration() throws IOException {
        List<Entry> former = Samples.entriesOfEveryKind();
        append(GROUP, former);
        store().sync();
        List<Entry> commands =
                former.stream()
                        .map(
                                old ->
                                        new Entry(
                                                LARGE_TERM,
                                                old.index(),
                                                EntryKind.COMMAND,
                                                old.timestampMillis(),
                                                Payload.EMPTY))
                        .toList();
        store().append(new ReplicaWrite(GROUP, null, VOTED.withTerm(LARGE_TERM), 1, commands));
        assertEquals(
                List.of(),
                syncAndRecover().configurations(),
                "a replaced configuration must not be recovered");
        checkLog(GROUP, commands, "terms must have 64 bits");
    }

    @Test
    void entriesThatWereReadDoNotChange() throws IOException {
        List<Entry> entries = Samples.entries(1, 1, 20);
        append(GROUP, entries);
        syncAndRecover();
        List<List<Entry>> pages = new ArrayList<>();
        for (Entry entry : entries) {
            pages.add(store().read(GROUP, entry.index(), 1));
        }
        store().append(new ReplicaWrite(GROUP, null, null, 1, Samples.entries(2, 1, 20)));
        store().sync();
        assertEquals(
                entries.stream().map(List::of).toList(),
                pages,
                "LogStore.read must not reuse the arrays or lists that it has returned");
    }

    @Test
    void compactionOfTheWholeLogKeepsItsEnd() throws IOException {
        List<Entry> entries = Samples.entriesOfEveryKind();
        Entry last = entries.get(entries.size() - 1);
        store().append(new ReplicaWrite(GROUP, Samples.FOUNDING, VOTED, 0, entries));
        store().sync();
        writeSnapshot(GROUP, last.term(), last.index());
        store().append(new ReplicaWrite(GROUP, null, null, 0, last.position(), List.of()));
        RecoveredReplica replica = syncAndRecover();
        assertEquals(last.index(), replica.lastIndex(), "an empty log must end at its base");
        assertEquals(List.of(), replica.terms(), "an empty log must have no terms");
        assertEquals(List.of(), replica.configurations(), "compaction must discard configurations");
        assertEquals(
                Samples.FOUNDING, replica.founding(), "compaction must keep the bootstrap record");
        assertTrue(
                replica.lastTimestampMillis() >= last.timestampMillis(),
                "lastTimestampMillis must cover compacted entries too");
    }

    @Test
    void snapshotBeforeTheBaseIsNotRecovered() throws IOException {
        append(GROUP, Samples.entries(1, 1, 10));
        store().sync();
        writeSnapshot(GROUP, 1, 4);
        LogPosition base = writeSnapshot(GROUP, 1, 8).position();
        store().append(new ReplicaWrite(GROUP, null, null, 0, base, List.of()));
        store().sync();
        snapshots().setAside(GROUP, base);
        assertNull(
                syncAndRecover().snapshot(), "the recovered snapshot must not be before the base");
        checkLog(GROUP, Samples.entries(1, 9, 10), "the loss of a snapshot must keep the log");
    }

    /** The other names would match a comparison by prefix, or one that ignores case. */
    @Test
    void compactionAndResetSpareOtherGroups() throws IOException {
        List<GroupId> others = List.of(OTHER, GroupId.of("Orders"), GroupId.of("orders-1"));
        List<Entry> entries = Samples.entries(1, 1, 10);
        append(GROUP, entries);
        for (GroupId other : others) {
            store().replica(other);
            append(other, entries);
        }
        store().sync();
        LogPosition base = writeSnapshot(GROUP, 1, 8).position();
        store().append(new ReplicaWrite(GROUP, null, null, 0, base, List.of()));
        store().sync();
        writeSnapshot(GROUP, 2, 20); // resets the log at the next open
        syncAndRecover();
        String rule = "a compaction or reset must affect only its own group";
        for (GroupId other : others) {
            RecoveredReplica replica = assertDoesNotThrow(() -> store().replica(other), rule);
            assertEquals(LogPosition.ZERO, replica.base(), rule);
            assertNull(replica.snapshot(), rule);
            checkLog(other, entries, rule);
        }
    }

    @Test
    void compactionKeepsTheEntriesAfterTheBase() throws IOException {
        append(GROUP, Samples.entries(2, 1, 10));
        store().sync();
        writeSnapshot(GROUP, 2, 6);
        writeSnapshot(GROUP, 2, 8);
        LogPosition base = new LogPosition(2, 5);
        store().append(new ReplicaWrite(GROUP, null, null, 0, base, List.of()));
        RecoveredReplica replica = syncAndRecover();
        assertEquals(base, replica.base(), "the base must be recovered");
        assertEquals(
                Samples.meta(2, 8), replica.snapshot(), "the latest snapshot must be recovered");
        assertEquals(
                List.of(new LogPosition(2, 6)),
                replica.terms(),
                "terms must start at the first retained entry");
        assertEquals(VOTED, replica.hardState(), "compaction must keep the term and vote");
        checkLog(
                GROUP,
                Samples.entries(2, 6, 10),
                "compaction must keep the entries after the base");
        checkAbsent(5);
    }

    @Test
    void logContinuesAfterAnInstalledSnapshot() throws IOException {
        long index = 1L << 33;
        append(GROUP, Samples.entries(1, 1, 3));
        store().sync();
        LogPosition base = writeSnapshot(GROUP, 2, index).position();
        List<Entry> entries = Samples.entries(2, index + 1, index + 2);
        store().append(new ReplicaWrite(GROUP, null, null, 1, base, entries));
        assertEquals(base, syncAndRecover().base(), "the base must be recovered");
        checkLog(
                GROUP,
                entries,
                "a write must apply its truncation, base and entries in that order");
    }

    @Test
    void snapshotAheadOfTheLogResetsIt() throws IOException {
        checkResetTo(20);
    }

    @Test
    void snapshotInConflictWithTheLogResetsIt() throws IOException {
        checkResetTo(7);
    }

    private void checkResetTo(long index) throws IOException {
        append(GROUP, Samples.entries(1, 1, 10));
        store().sync();
        LogPosition position = writeSnapshot(GROUP, 2, index).position();
        RecoveredReplica replica = syncAndRecover();
        String rule = "LogStore.replica must reset a log that does not match the latest snapshot";
        assertEquals(position, replica.base(), rule);
        assertEquals(index, replica.lastIndex(), rule);
        assertEquals(VOTED, replica.hardState(), "resetting the log must keep the term and vote");
        List<Entry> entries = Samples.entries(2, index + 1, index + 1);
        append(GROUP, entries);
        syncAndRecover();
        checkLog(GROUP, entries, rule);
    }

    @Test
    void groupsAreIndependent() throws IOException {
        store().replica(OTHER);
        for (int index = 1; index <= 300; index++) {
            append(GROUP, Samples.entries(1, index, index));
            append(OTHER, Samples.entries(2, index, index));
        }
        store().append(new ReplicaWrite(OTHER, null, VOTED.withTerm(6), 11, List.of()));
        String rule = "a write must affect only its own group";
        assertEquals(VOTED, syncAndRecover().hardState(), rule);
        store().replica(OTHER);
        checkLog(GROUP, Samples.entries(1, 1, 300), rule);
        checkLog(OTHER, Samples.entries(2, 1, 10), rule);
    }

    @Test
    void writesDuringASyncAreKept() throws IOException {
        append(GROUP, Samples.entries(1, 1, 1000));
        Thread caller = Thread.currentThread();
        AtomicInteger calls = new AtomicInteger();
        store().sync(
                        () -> {
                            assertSame(
                                    caller,
                                    Thread.currentThread(),
                                    "duringSync must run on the calling thread");
                            assertEquals(
                                    1, calls.incrementAndGet(), "duringSync must run at most once");
                            append(GROUP, Samples.entries(1, 1001, 1001));
                        });
        syncAndRecover();
        checkLog(
                GROUP,
                Samples.entries(1, 1, 1000L + calls.get()),
                "the next sync must cover the writes of duringSync");
    }

    @Test
    void readsRunConcurrentlyWithAppends() throws InterruptedException {
        List<Entry> entries = Samples.entries(1, 1, 500);
        AtomicInteger appended = new AtomicInteger();
        String rule = "LogStore.read must be thread-safe";
        Concurrently.Task writer =
                () -> {
                    for (Entry entry : entries) {
                        append(GROUP, List.of(entry));
                        if (appended.incrementAndGet() % 50 == 0) {
                            store().sync();
                        }
                    }
                };
        Concurrently.Task reader =
                () -> {
                    for (int last = 0;
                            last < entries.size() && !Thread.currentThread().isInterrupted(); ) {
                        last = appended.get();
                        for (int index = last; index > 0; index /= 2) {
                            assertEquals(
                                    List.of(entries.get(index - 1)),
                                    store().read(GROUP, index, 1),
                                    rule);
                        }
                    }
                };
        Concurrently.run(rule, reader, reader, writer);
    }

    private void checkAbsent(long index) {
        assertThrows(
                IllegalArgumentException.class,
                () -> store().read(GROUP, index, 1000),
                "LogStore.read must reject index " + index + ", which is not in the log");
    }
}
