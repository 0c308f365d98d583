package dev.lockstep.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.applied.AppliedState;
import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.applied.SessionCommandFormat;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.strategy.StreamStrategy;
import dev.lockstep.raft.runtime.subscription.DetachedGroup;
import dev.lockstep.raft.runtime.subscription.EventFeed;
import dev.lockstep.raft.runtime.subscription.EventMemory;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemorySnapshots;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.SnapshotSection;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A durable state machine commits within a batch whose results are large. */
class DurableApplierTest {
    private static final GroupId GROUP = GroupId.of("g");
    private static final int LAST_COMMAND = 6;

    private final List<Fault> faults = new ArrayList<>();
    private final List<StateHash> hashes = new ArrayList<>();

    private static final class Store implements DurableStateMachine {
        final TreeMap<Long, Payload> notes = new TreeMap<>();
        final List<List<Long>> commits = new ArrayList<>();
        final List<Long> uncommitted = new ArrayList<>();
        int maxCommits = Integer.MAX_VALUE;

        @Override
        public Payload apply(Command command) {
            uncommitted.add(command.position().index());
            byte[] result = new byte[600 << 10];
            Arrays.fill(result, (byte) command.position().index());
            return Payload.wrap(result);
        }

        @Override
        public void commit(List<Note> changes) throws IOException {
            List<Long> commands = List.copyOf(uncommitted);
            uncommitted.clear();
            if (commits.size() == maxCommits) {
                throw new IOException("the disk failed");
            }
            commits.add(commands);
            changes.forEach(note -> notes.put(note.key(), note.value()));
        }

        @Override
        public List<Note> open() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {}

        @Override
        public void restore(DataInputStream in) {}

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public Payload query(Payload question) {
            return Payload.EMPTY;
        }
    }

    /** Starts from what the store has committed, and applies the whole log as one batch. */
    private void applyLog(Store store, Proposal[] waiting) {
        applyLog(store, log(), waiting);
    }

    private void applyLog(Store store, List<Entry> log, Proposal[] waiting) {
        PositionNote position = new PositionNote(GROUP.key(), new UUID(1, 2), LogPosition.ZERO, 0);
        SessionResultNotes results = new SessionResultNotes();
        if (!store.notes.isEmpty()) {
            position = PositionNote.decode(store.notes.get(DurableMachineState.POSITION_KEY));
            store.notes.tailMap(1L).forEach(results::load);
        }
        ManualLoop loop = new ManualLoop();
        ApplyQueue queue =
                new ApplyLoops(name -> loop, 1, new QueryLoops(name -> loop, 1), Clock.SYSTEM)
                        .queue(GROUP);
        new Applier(
                        GROUP,
                        RecordingTransport.coreLoop().log(GROUP, new GroupView()),
                        store,
                        new DurableMachineState(store, position, results, false),
                        queue,
                        new ResultPacer(queue, (task, nanos) -> {}, Clock.SYSTEM),
                        new EventFeed(
                                new DetachedGroup(Runnable::run),
                                new EventMemory(new MemoryBudget(1L << 30)),
                                (task, nanos) -> {}),
                        new ApplierCallbacks(index -> {}, faults::add, hashes::add),
                        HashBudget.ofHost(),
                        Clock.SYSTEM,
                        RaftMetrics.NONE)
                .batch(log, waiting)
                .run();
    }

    private static List<Entry> log() {
        List<Entry> log = new ArrayList<>();
        Payload open = new SessionChange.Open(7, 10, 10, 1000).encode();
        log.add(new Entry(1, 1, EntryKind.SESSION, 0, open));
        for (int index = 2; index <= LAST_COMMAND; index++) {
            SessionCommand command =
                    new SessionCommand(new SessionId(1, 7), index - 1, 1, Payload.EMPTY);
            Payload payload = SessionCommandFormat.encode(command);
            log.add(new Entry(1, index, EntryKind.SESSION_COMMAND, 0, payload));
        }
        log.add(new Entry(1, LAST_COMMAND + 1, EntryKind.COMPARE_STATE, 0, Payload.EMPTY));
        return log;
    }

    @Test
    void followerCommitsBeforeSessionResultsPileUp() {
        Store store = new Store();
        applyLog(store, new Proposal[LAST_COMMAND + 1]);
        assertThat(faults).isEmpty();
        assertThat(store.commits).containsExactly(List.of(2L, 3L), List.of(4L, 5L), List.of(6L));
    }

    @Test
    void restartWithinABatchRunsEachCommandOnce() {
        Callbacks callbacks = new Callbacks(Runnable::run, null);
        Proposal[] waiting = new Proposal[LAST_COMMAND + 1];
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        for (int i = 1; i < LAST_COMMAND; i++) {
            ProposalCall<Long> call = new ProposalCall<>(callbacks, (index, result) -> index);
            calls.add(call.future().exceptionally(unknown -> 0L));
            waiting[i] = new Proposal(i, Payload.EMPTY, call, 0);
        }
        Store store = new Store();
        store.maxCommits = 1;
        applyLog(store, waiting);
        assertThat(faults).hasSize(1);
        assertThat(calls).map(call -> call.getNow(-1L)).containsExactly(2L, 3L, 0L, 0L, 0L);

        store.maxCommits = Integer.MAX_VALUE;
        applyLog(store, new Proposal[waiting.length]);
        applyLog(new Store(), new Proposal[waiting.length]);
        assertThat(faults).hasSize(1);
        assertThat(store.commits.stream().flatMap(List::stream))
                .containsExactly(2L, 3L, 4L, 5L, 6L);
        assertThat(hashes).hasSize(2).containsOnly(hashes.get(0));
    }

    @Test
    void comparisonThatTheStoreHasPassedProducesNoHash() {
        List<Entry> log =
                List.of(
                        new Entry(1, 1, EntryKind.COMPARE_STATE, 0, Payload.EMPTY),
                        new Entry(1, 2, EntryKind.COMMAND, 0, Payload.EMPTY));
        Store store = new Store();
        applyLog(store, log, new Proposal[2]);
        assertThat(hashes).hasSize(1);
        applyLog(store, log, new Proposal[2]);
        assertThat(faults).isEmpty();
        assertThat(hashes).hasSize(1);
    }

    @Test
    void restoreCommitsTheSnapshotsPosition() throws IOException {
        ReplicaId self = new ReplicaId(NodeId.of("n1"), new UUID(1, 2));
        SnapshotMeta meta =
                new SnapshotMeta(new LogPosition(1, 7), 0, Membership.ofVoters(List.of(self)), 0);
        MemorySnapshots snapshots = new MemorySnapshots();
        SnapshotId unusedId =
                snapshots.write(
                        GROUP,
                        meta,
                        out -> {
                            byte[] replicated = new AppliedState().save().toByteArray();
                            out.section(SnapshotSection.REPLICATED).write(replicated);
                            out.section(SnapshotSection.APPLICATION).write(1);
                        });
        Store store = new Store();
        PositionNote empty = new PositionNote(GROUP.key(), self.incarnation(), LogPosition.ZERO, 0);
        DurableMachineState durable =
                new DurableMachineState(store, empty, new SessionResultNotes(), false);
        SnapshotRestorer restorer =
                new SnapshotRestorer(
                        GROUP,
                        new StreamStrategy(GROUP, snapshots, store),
                        durable,
                        new AppliedState(),
                        new LongCalls(() -> {}));
        assertThat(restorer.restore(meta)).isNull();
        assertThat(store.notes).containsOnlyKeys(DurableMachineState.POSITION_KEY);
        assertThat(PositionNote.decode(store.notes.firstEntry().getValue()).reached())
                .isEqualTo(meta.position());
    }
}
