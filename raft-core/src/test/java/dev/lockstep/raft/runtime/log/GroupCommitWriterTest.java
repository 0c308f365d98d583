package dev.lockstep.raft.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.core.event.PersistToken;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.model.WrittenLog;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.monitor.FlightRecorder;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.ForgetfulLogStore;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

class GroupCommitWriterTest {
    private final List<String> calls = new ArrayList<>();
    private final List<String> reported = new ArrayList<>();
    private final ManualLoop logLoop = new ManualLoop();
    private static final long LOOK_NANOS = 1000;
    private Throwable failAppend;
    private String failAppendOf = "";
    private String unfitting = "";
    private final List<Long> truncations = new ArrayList<>();
    private Throwable failSync;

    /** The number of syncs until the full log has nothing more to free. */
    private int freeing;

    private DiskFullException full;
    private long bytesPerSync = Long.MAX_VALUE;
    private Runnable whileSyncing = () -> {};
    private final GroupCommitWriter writer =
            new GroupCommitWriter(
                    new Recording(),
                    logLoop,
                    Clock.SYSTEM,
                    LOOK_NANOS,
                    new Telling(),
                    RaftMetrics.NONE,
                    FlightRecorder::noSync);

    private final class Telling implements GroupCommitWriter.Listener {
        @Override
        public void written(
                List<GroupCommitWriter.Job> durable,
                List<GroupCommitWriter.Refused> refused,
                DiskFullException full) {
            durable.forEach(job -> job.lane().durable(job));
            refused.forEach(each -> each.job().lane().refused(each.log()));
            if (full != null) {
                reported.add("disk full");
            }
        }

        @Override
        public void invalid(GroupCommitWriter.Job job, Fault fault) {
            job.lane().invalid(fault);
        }

        @Override
        public void full(DiskFullException why) {
            reported.add("nothing written");
        }

        @Override
        public void failed(Fault fault) {
            reported.add(fault.code().name());
        }
    }

    /** Records its calls and fails on demand. */
    private final class Recording implements ForgetfulLogStore {
        @Override
        public HostIdentity identity() {
            return new HostIdentity(new ClusterId("c"), NodeId.of("n1"), new UUID(1, 1), 1, 1);
        }

        @Override
        public RecoveredReplica replica(GroupId group, boolean asWitness) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<StoredReplica> replicas() {
            return List.of();
        }

        @Override
        public void remove(GroupId group) throws IOException {
            calls.add("remove " + group);
            rethrow(failAppend);
        }

        @Override
        public void append(ReplicaWrite write) throws IOException {
            calls.add("append " + write.group());
            truncations.add(write.truncateFrom());
            rethrow(failAppend);
            if (write.group().name().equals(unfitting)) {
                throw new IllegalArgumentException("entry 9 can't follow 7");
            }
            if (write.group().name().equals(failAppendOf)) {
                throw new DiskFullException("disk full");
            }
        }

        @Override
        public WrittenLog written(GroupId group) {
            return new WrittenLog(HardState.INITIAL, LogPosition.ZERO, List.of(), 7);
        }

        @Override
        public DiskFullException diskFull() {
            return full;
        }

        @Override
        public boolean isFreeing() {
            return freeing > 0;
        }

        @Override
        public void lookForRoom() {
            calls.add("poll");
        }

        @Override
        public long bytesPerSync() {
            return bytesPerSync;
        }

        @Override
        public void sync(Appending meanwhile) throws IOException {
            if (bytesPerSync < Long.MAX_VALUE) {
                meanwhile.append();
            }
            sync();
        }

        @Override
        public void sync() throws IOException {
            whileSyncing.run();
            calls.add("sync");
            freeing--;
            rethrow(failSync);
        }

        private void rethrow(Throwable failure) throws IOException {
            if (failure instanceof IOException io) {
                throw io;
            } else if (failure instanceof RuntimeException runtime) {
                throw runtime;
            } else if (failure instanceof Error error) {
                throw error;
            }
        }

        @Override
        public List<Entry> read(GroupId group, long from, int maxBytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public SnapshotStore snapshots() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }

    private GroupCommitWriter.Lane lane(String name) {
        return new GroupCommitWriter.Lane(RecordingTransport.coreLoop()) {
            @Override
            public void durable(GroupCommitWriter.Job job) {
                reported.add(name + " durable");
            }

            @Override
            public void refused(WrittenLog log) {
                acknowledgeRefusal();
                reported.add(name + " rejected after " + log.lastIndex());
            }

            @Override
            public void invalid(Fault fault) {
                reported.add(name + " stopped: " + fault.message());
            }
        };
    }

    private void add(String group) {
        add(group, lane(group), List.of());
    }

    private void add(String group, GroupCommitWriter.Lane lane, List<Entry> entries) {
        add(new ReplicaWrite(GroupId.of(group), null, null, 0, entries), lane);
    }

    private void add(ReplicaWrite write, GroupCommitWriter.Lane lane) {
        PersistToken token = new PersistToken(0, LogPosition.ZERO);
        writer.add(
                new GroupCommitWriter.Job(
                        write, lane, lane.seenRefusals(), Clock.SYSTEM.nanoTime(), 1, token));
    }

    @Test
    void lackOfMemoryIsNotBlamedOnTheDisk() {
        Error error = new OutOfMemoryError("Java heap space");
        failSync = new IOException(error);
        add("a");
        writer.flush();

        assertThatThrownBy(logLoop::runAll).isSameAs(error);
        assertThat(writer.failure()).isNull();
        assertThat(reported).isEmpty();
    }

    @Test
    void manyJobsShareOneSyncInOrder() {
        add("a");
        add("b");
        writer.flush();
        add("c");
        writer.flush();
        logLoop.runAll();
        assertThat(calls).containsExactly("append a", "append b", "append c", "sync");
        assertThat(reported).containsExactly("a durable", "b durable", "c durable");
    }

    @Test
    void excessIsAppendedDuringASyncAndDurableWithTheNext() {
        bytesPerSync = 1;
        for (String group : List.of("a", "b", "c", "d")) {
            add(group, lane(group), ENTRIES);
        }
        whileSyncing = () -> reported.add("sync");
        writer.flush();
        logLoop.runAll();
        assertThat(calls)
                .containsExactly(
                        "append a",
                        "append b",
                        "sync",
                        "append c",
                        "sync",
                        "append d",
                        "sync",
                        "sync");
        assertThat(reported)
                .containsExactly(
                        "sync",
                        "a durable",
                        "sync",
                        "b durable",
                        "sync",
                        "c durable",
                        "sync",
                        "d durable");
        assertThat(writer.depth()).isZero();
    }

    @Test
    void rejectionIsReportedAfterEarlierWrites() {
        bytesPerSync = 1;
        failAppendOf = "b";
        add("a", lane("a"), ENTRIES);
        add("b", lane("b"), ENTRIES);
        writer.flush();
        logLoop.runAll();
        assertThat(reported)
                .containsExactly("a durable", "disk full", "b rejected after 7", "disk full");
    }

    @Test
    void writesAppendedDuringADiskFullSyncAreKept() {
        bytesPerSync = 1;
        failSync = new DiskFullException("disk full");
        add("a", lane("a"), ENTRIES);
        add("b", lane("b"), ENTRIES);
        writer.flush();
        logLoop.runAll();
        assertThat(reported).containsExactly("nothing written");
        assertThat(writer.depth()).isEqualTo(2);
        failSync = null;
        logLoop.fireTimers();
        logLoop.runAll();
        assertThat(reported).containsExactly("nothing written", "a durable", "b durable");
    }

    @Test
    void syncsRepeatWhileTheyFreeSpaceAndWritesAreInterleaved() {
        freeing = 3;
        add("a");
        writer.flush();
        whileSyncing =
                () -> {
                    if (freeing == 2) {
                        add("b");
                        writer.flush();
                    }
                };
        logLoop.runAll();
        assertThat(calls).containsExactly("append a", "sync", "sync", "append b", "sync");
        assertThat(reported).containsExactly("a durable", "b durable");
    }

    @Test
    void unsyncedWritesAreCountedWithTheirAge() {
        assertThat(writer.depth()).isZero();
        assertThat(writer.oldestUnsyncedNanos()).isZero();
        add("a");
        add("b");
        assertThat(writer.depth()).isEqualTo(2);
        long before = writer.oldestUnsyncedNanos();
        assertThat(writer.oldestUnsyncedNanos()).isGreaterThan(before);
        whileSyncing =
                () -> {
                    reported.add(writer.depth() + " unsynced");
                    assertThat(writer.oldestUnsyncedNanos()).isGreaterThan(before);
                };
        writer.flush();
        logLoop.runAll();
        assertThat(reported).containsExactly("2 unsynced", "a durable", "b durable");
        assertThat(writer.depth()).isZero();
        assertThat(writer.oldestUnsyncedNanos()).isZero();
    }

    @Test
    void writesBlockedByAFullDiskAreCounted() {
        failSync = new DiskFullException("disk full");
        add("a");
        writer.flush();
        logLoop.runAll();
        assertThat(writer.depth()).isEqualTo(1);
        assertThat(writer.oldestUnsyncedNanos()).isPositive();
        assertThat(writer.failure()).isNull();
    }

    @Test
    void nothingIsWrittenBeforeTheFlush() {
        add("a");
        logLoop.runAll();
        assertThat(calls).isEmpty();
    }

    @Test
    void flushWithoutJobsSyncsNothing() {
        writer.flush();
        logLoop.runAll();
        add("a");
        writer.flush();
        logLoop.runAll();
        writer.flush();
        logLoop.runAll();
        assertThat(calls).containsExactly("append a", "sync");
    }

    @TestFactory
    Stream<DynamicTest> nothingIsWrittenSyncedOrReportedDurableAfterAFailure() {
        return Stream.of(
                        new IOException("Input/output error"),
                        new UncheckedIOException(new IOException("unmapped")),
                        new IllegalStateException("closed"),
                        new AssertionError("an invariant of the store"))
                .flatMap(
                        failure ->
                                Stream.of(
                                        DynamicTest.dynamicTest(
                                                "append: " + failure,
                                                () ->
                                                        new GroupCommitWriterTest()
                                                                .poisons(failure, null)),
                                        DynamicTest.dynamicTest(
                                                "sync: " + failure,
                                                () ->
                                                        new GroupCommitWriterTest()
                                                                .poisons(null, failure))));
    }

    private void poisons(Throwable onAppend, Throwable onSync) {
        add("a");
        writer.flush();
        logLoop.runAll();
        failAppend = onAppend;
        failSync = onSync;
        add("b");
        writer.flush();
        if (onAppend instanceof Error || onSync instanceof Error) {
            assertThatThrownBy(logLoop::runAll).isIn(onAppend, onSync); // the loop reports it
        } else {
            logLoop.runAll();
        }
        failAppend = null;
        failSync = null;
        int callsBefore = calls.size();
        add("c");
        writer.flush();
        logLoop.runAll();
        assertThat(reported).containsExactly("a durable", "STORAGE_FAILED", "STORAGE_FAILED");
        assertThat(calls).hasSize(callsBefore);
    }

    @Test
    void writeThatDoesNotFitStopsItsReplicaAndNoOther() {
        GroupCommitWriter.Lane lane = lane("a");
        unfitting = "a";
        add("a", lane, ENTRIES);
        add("b");
        add("a", lane, List.of());
        writer.flush();
        logLoop.runAll();
        assertThat(calls).containsExactly("append a", "append b", "sync");
        assertThat(reported).hasSize(2).last().isEqualTo("b durable");
        assertThat(reported.get(0)).startsWith("a stopped: ").contains("entry 9 can't follow 7");
        assertThat(writer.failure()).isNull();
        unfitting = "";
        add("a"); // opened again
        writer.flush();
        logLoop.runAll();
        assertThat(reported).endsWith("a durable");
    }

    /** They would be appended after the log that the reopened replica has recovered. */
    @Test
    void queuedWritesOfAClosedReplicaAreDropped() {
        add("a");
        add("b");
        add("c");
        writer.forget(Set.of(GroupId.of("a"), GroupId.of("c")));
        writer.flush();
        logLoop.runAll();
        assertThat(calls).containsExactly("append b", "sync");
    }

    @Test
    void storageExceptionKeepsItsFaultCode() {
        failSync = new StorageException(new Fault(Fault.Code.LOG_GAP, "segment 7 is missing"));
        add("a");
        writer.flush();
        logLoop.runAll();
        assertThat(reported).containsExactly("LOG_GAP");
    }

    private static final List<Entry> ENTRIES =
            List.of(new Entry(1, 1, EntryKind.COMMAND, 0, Payload.EMPTY));

    @Test
    void fullDiskRejectsEntriesAndDropsTheReplicasLaterWrites() {
        GroupCommitWriter.Lane lane = lane("a");
        failAppend = new DiskFullException("disk full");
        add("a", lane, ENTRIES);
        add("a", lane, List.of());
        writer.flush();
        logLoop.runAll();
        assertThat(calls).containsExactly("append a", "sync");
        assertThat(reported).containsExactly("a rejected after 7", "disk full");
        failAppend = null;
        add("a", lane, List.of());
        writer.flush();
        logLoop.runAll();
        assertThat(reported).endsWith("a durable");
    }

    @Test
    void storeThatWasOpenedOnAFullDiskIsReportedAtOnceAndPollsForSpace() {
        writer.start();
        logLoop.runAll();
        assertThat(reported).as("while there is free space").isEmpty();
        assertThat(calls).isEmpty();
        full = new DiskFullException("disk full");
        writer.start();
        logLoop.runAll();
        assertThat(reported).containsExactly("disk full");
        full = null;
        logLoop.fireTimers();
        assertThat(calls).containsExactly("sync", "poll", "sync");
        assertThat(reported).as("space is free again").containsExactly("disk full");
    }

    @Test
    void writesWithoutEntriesSucceedOnAFullDisk() {
        add("b");
        failAppendOf = "a";
        add("a", lane("a"), ENTRIES);
        add("c");
        writer.flush();
        logLoop.runAll();
        assertThat(reported)
                .containsExactly("b durable", "c durable", "a rejected after 7", "disk full");
    }

    @Test
    void writeThatExceedsTheReserveWaitsForSpace() {
        failAppendOf = "a";
        add("a");
        add("b");
        writer.flush();
        logLoop.runAll();
        assertThat(reported).containsExactly("disk full");
        logLoop.fireTimers();
        assertThat(calls).containsExactly("append a", "sync", "poll", "append a", "sync");
        failAppendOf = "";
        logLoop.fireTimers();
        assertThat(reported).containsExactly("disk full", "disk full", "a durable", "b durable");
        logLoop.fireTimers();
        assertThat(calls.stream().filter("poll"::equals)).as("polling has stopped").hasSize(2);
    }

    /**
     * The store reports that the log ends at 7, so the old entries from 8 on are already truncated.
     */
    @Test
    void partlyAcceptedWriteRetriesOnlyTheRemainder() {
        failAppendOf = "a";
        for (long from : new long[] {8, 7}) {
            add(
                    new ReplicaWrite(GroupId.of("a"), null, null, from, List.of()),
                    lane("cut from " + from));
        }
        writer.flush();
        logLoop.runAll();
        failAppendOf = "";
        logLoop.fireTimers();
        assertThat(truncations).containsExactly(8L, 0L, 7L);
        assertThat(reported)
                .containsExactly("disk full", "cut from 8 durable", "cut from 7 durable");
    }

    @Test
    void syncThatLacksSpaceIsRetriedWithAllAppendedWrites() {
        failSync = new DiskFullException("disk full");
        add("a");
        writer.flush();
        logLoop.runAll();
        assertThat(reported).containsExactly("nothing written");
        add("b");
        writer.flush();
        logLoop.runAll();
        failSync = null;
        logLoop.fireTimers();
        assertThat(calls).containsExactly("append a", "sync", "append b", "sync", "poll", "sync");
        assertThat(reported)
                .containsExactly("nothing written", "nothing written", "a durable", "b durable");
    }
}
