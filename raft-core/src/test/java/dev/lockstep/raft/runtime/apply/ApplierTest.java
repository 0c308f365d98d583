package dev.lockstep.raft.runtime.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.core.event.Lease;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Run;
import dev.lockstep.raft.run.Runs;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.Unprintable;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.proposal.Proposal;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.LeaseCheck;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.subscription.DetachedGroup;
import dev.lockstep.raft.runtime.subscription.EventFeed;
import dev.lockstep.raft.runtime.subscription.EventMemory;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Checks, among other things, that an exception of the state machine halts the replica at that
 * entry.
 */
class ApplierTest {
    private static final GroupId GROUP = GroupId.of("g");
    private static final Callbacks HERE = new Callbacks(Runnable::run, null);

    private final ManualLoop loop = new ManualLoop();
    private final List<Command> commands = new ArrayList<>();
    private final List<String> queries = new ArrayList<>();
    private final List<Long> applied = new ArrayList<>();
    private final List<Fault> faults = new ArrayList<>();
    private final List<StateHash> hashes = new ArrayList<>();
    private final List<String> ends = new ArrayList<>();
    private long nowNanos;
    private final Clock clock =
            new Clock() {
                @Override
                public long nanoTime() {
                    return nowNanos;
                }

                @Override
                public long wallMillis() {
                    return nowNanos / 1_000_000;
                }
            };
    private final ApplyLoops loops =
            new ApplyLoops(name -> loop, 1, new QueryLoops(name -> loop, 1), clock);
    private final ApplyQueue queue = newQueue();
    private final Applier applier = applier(faults::add);

    private void apply(Applier target, List<Entry> entries, Proposal[] waiting) {
        queue.execute(target.batch(entries, waiting));
    }

    private ApplyQueue newQueue() {
        return loops.queue(GROUP);
    }

    private Applier applier(Consumer<Fault> failed) {
        return new Applier(
                GROUP,
                RecordingTransport.coreLoop().log(GROUP, new GroupView()),
                new RecordingMachine(),
                null,
                queue,
                new ResultPacer(queue, (task, nanos) -> {}, clock),
                new EventFeed(
                        new DetachedGroup(Runnable::run),
                        new EventMemory(new MemoryBudget(1L << 30)),
                        (task, nanos) -> {}),
                new ApplierCallbacks(applied::add, failed, hashes::add),
                HashBudget.ofHost(),
                clock,
                RaftMetrics.NONE);
    }

    /** Records its commands, and throws on "bad" and "worse". */
    private final class RecordingMachine implements StateMachine {
        @Override
        public Payload apply(Command command) {
            if (command.payload().asString().equals("bad")) {
                throw new IllegalStateException("no such command");
            }
            refuseWorse(command.payload());
            commands.add(command);
            return Payload.of("did " + command.payload().asString());
        }

        private void refuseWorse(Payload asked) {
            if (asked.asString().equals("worse")) {
                throw new Unprintable();
            }
        }

        @Override
        public OptionalLong stateHash() {
            return OptionalLong.of(commands.size());
        }

        @Override
        public Payload query(Payload question) {
            if (question.size() == 0) {
                throw new AssertionError("no question");
            }
            refuseWorse(question);
            queries.add(question.asString());
            nowNanos += question.asString().equals("slow") ? 5_000_000 : 0;
            return Payload.of(commands.size());
        }

        @Override
        public SnapshotSource snapshot() {
            if (commands.isEmpty()) {
                throw new IllegalStateException("nothing to save");
            }
            int frozen = commands.size();
            return out -> out.writeInt(frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            assertThat(in.readInt()).isNotNegative();
        }
    }

    private static Entry entry(long index, EntryKind kind, String payload) {
        return new Entry(2, index, kind, 100 + index, Payload.of(payload));
    }

    private Proposal proposal(long id) {
        return proposal(id, () -> {});
    }

    /** Returns proposal 0, whose completion throws. */
    private Proposal throwingProposal() {
        return proposal(
                0,
                () -> {
                    throw new IllegalStateException("the completion failed");
                });
    }

    private Proposal proposal(long id, Runnable beforeAnswer) {
        return new Proposal(
                id,
                Payload.EMPTY,
                new Completion() {
                    @Override
                    public void done(long index, Payload result) {
                        beforeAnswer.run();
                        ends.add(id + " " + result.asString() + " at " + index);
                    }

                    @Override
                    public void notDone(NotDone why) {
                        ends.add(id + " not done");
                    }

                    @Override
                    public void unknown(OutcomeUnknown why) {
                        ends.add(id + " unknown");
                    }
                },
                0);
    }

    private CompletableFuture<Payload> query(String question) {
        return stampedQuery(question).thenApply(Stamped::answer);
    }

    private CompletableFuture<Stamped> stampedQuery(String question) {
        PendingRead<Stamped> read = read(question, new PendingBytes(new LongAdder()));
        applier.query(List.of(read));
        return read.future();
    }

    private static PendingRead<Stamped> read(String question, PendingBytes pending) {
        return new PendingRead<>(HERE, null, Stamped::new, Payload.of(question), 0, 0, pending);
    }

    @Test
    void keptPayloadDoesNotRetainItsRun() {
        Payload inFrame = Payload.wrap("c".repeat(100).getBytes(UTF_8), 0, 1);
        Run last = Run.of(new Entry(2, 3, EntryKind.COMMAND, 100, inFrame));
        apply(applier, Entries.join(Runs.commands(2, 1, "a", "b"), last), new Proposal[0]);
        loop.runAll();

        assertThat(commands).hasSize(3).allMatch(command -> Runs.isCompact(command.payload()));
    }

    @Test
    void resultInARunIsDeliveredBeforeTheNextCommandRuns() {
        List<Integer> commandsRun = new ArrayList<>();
        Proposal[] waiting = new Proposal[200];
        Arrays.setAll(waiting, i -> proposal(i, () -> commandsRun.add(commands.size())));
        apply(applier, Runs.commands(2, 1, "x".repeat(200).split("", 200)), waiting);
        loop.runAll();

        assertThat(commandsRun).isEqualTo(IntStream.rangeClosed(1, 200).boxed().toList());
    }

    @Test
    void exceptionWithinARunLeavesTheEarlierResults() {
        apply(
                applier,
                Runs.commands(2, 1, "a", "bad", "c"),
                new Proposal[] {proposal(1), proposal(2), proposal(3)});
        loop.runAll();

        assertThat(ends).startsWith("1 did a at 1").endsWith("2 unknown", "3 unknown");
        assertThat(commands).hasSize(1);
        assertThat(applied).isEmpty();
    }

    @Test
    void onlyCommandsReachTheStateMachineAndInOrder() {
        apply(
                applier,
                List.of(
                        entry(1, EntryKind.NO_OP, ""),
                        entry(2, EntryKind.COMMAND, "a"),
                        entry(3, EntryKind.CONFIGURATION, "x"),
                        entry(4, EntryKind.COMMAND, "b")),
                new Proposal[4]);
        apply(applier, List.of(entry(5, EntryKind.COMMAND, "c")), new Proposal[1]);
        assertThat(commands).as("before the loop runs").isEmpty();
        loop.runAll();
        assertThat(commands)
                .containsExactly(
                        new Command(new LogPosition(2, 2), 102, Payload.of("a")),
                        new Command(new LogPosition(2, 4), 104, Payload.of("b")),
                        new Command(new LogPosition(2, 5), 105, Payload.of("c")));
        assertThat(applied).containsExactly(4L, 5L);
    }

    @Test
    void proposerGetsTheResponseToItsOwnCommand() {
        apply(
                applier,
                List.of(
                        entry(1, EntryKind.COMMAND, "a"),
                        entry(2, EntryKind.COMMAND, "b"),
                        entry(3, EntryKind.COMMAND, "c")),
                new Proposal[] {proposal(7), null, proposal(8)});
        loop.runAll();
        assertThat(ends).containsExactly("7 did a at 1", "8 did c at 3");
    }

    @Test
    void querySeesAllEarlierEntries() {
        CompletableFuture<Payload> before = query("?");
        apply(applier, List.of(entry(1, EntryKind.COMMAND, "a")), new Proposal[1]);
        CompletableFuture<Payload> after = query("?");
        loop.runAll();
        assertThat(before.join().asLong()).isZero();
        assertThat(after.join().asLong()).isEqualTo(1);
    }

    @Test
    void batchOfSlowReadsYieldsToOtherGroupsButPrecedesLaterEntries() {
        PendingBytes pending = new PendingBytes(new LongAdder());
        PendingRead<Stamped> last = read("slow", pending);
        applier.query(List.of(read("slow", pending), last));
        apply(applier, List.of(entry(1, EntryKind.COMMAND, "a")), new Proposal[1]);
        newQueue().execute(() -> queries.add("other group"));
        loop.runAll();
        assertThat(queries).containsExactly("slow", "other group", "slow");
        assertThat(last.future().getNow(null).index()).isZero();
        assertThat(applied).containsExactly(1L);
    }

    @Test
    void resultCarriesTheAppliedIndex() {
        CompletableFuture<Stamped> before = stampedQuery("?");
        apply(
                applier,
                List.of(entry(1, EntryKind.COMMAND, "a"), entry(2, EntryKind.NO_OP, "")),
                new Proposal[2]);
        CompletableFuture<Stamped> after = stampedQuery("?");
        loop.runAll();
        assertThat(before.join().index()).isZero();
        assertThat(after.join()).isEqualTo(new Stamped(2, Payload.of(1)));
    }

    @Test
    void leaseThatExpiresDuringAQueryIsNotUsed() {
        Lease lease = new Lease(200, 0);
        List<String> again = new ArrayList<>();
        for (long at : new long[] {199, 200}) {
            PendingRead<Stamped> read = read("?", new PendingBytes(new LongAdder()));
            read.confirmed(new LeaseCheck(lease, clock, late -> again.add("asked at " + at)));
            applier.query(List.of(read));
            nowNanos = at;
            loop.runAll();
            assertThat(read.future().isDone()).isEqualTo(at == 199);
        }
        assertThat(again).containsExactly("asked at 200");
    }

    @Test
    void expiredReadIsSkippedAndCountedUntilDequeued() {
        long weight = Entry.OVERHEAD_BYTES + 1;
        PendingBytes pending = new PendingBytes(new LongAdder());
        pending.add(2 * weight);
        PendingRead<Stamped> ended = read("!", pending);
        PendingRead<Stamped> read = read("?", pending);
        applier.query(List.of(ended, read));
        ended.fail(new NotDone(NotDone.Reason.BEHIND, "its time is over"));
        ended.fail(new NotDone(NotDone.Reason.BEHIND, "a second time"));
        assertThat(ended.future()).isCompletedExceptionally();
        assertThat(pending.get()).as("both are in memory").isEqualTo(2 * weight);
        loop.runAll();
        assertThat(queries).as("queries that reached the state machine").containsExactly("?");
        assertThat(read.future()).isCompleted();
        assertThat(pending.get()).isZero();
    }

    @Test
    void finishedReadNeverReachesTheStateMachine() {
        PendingBytes pending = new PendingBytes(new LongAdder());
        pending.add(Entry.OVERHEAD_BYTES + 1);
        PendingRead<Stamped> ended = read("!", pending);
        ended.fail(new NotDone(NotDone.Reason.BEHIND, "its time is over"));
        assertThat(pending.get()).isZero();
        applier.query(List.of(ended));
        assertThat(loop.isIdle()).isTrue();
        assertThat(pending.get()).isZero();
    }

    @Test
    void machineThatThrowsStopsAtThatEntryPermanently() {
        apply(
                applier,
                List.of(
                        entry(1, EntryKind.COMMAND, "a"),
                        entry(2, EntryKind.COMMAND, "bad"),
                        entry(3, EntryKind.COMMAND, "c")),
                new Proposal[] {null, proposal(7), proposal(8)});
        apply(applier, List.of(entry(4, EntryKind.COMMAND, "d")), new Proposal[] {proposal(9)});
        CompletableFuture<Payload> read = query("?");
        loop.runAll();
        assertThat(commands).extracting(c -> c.payload().asString()).containsExactly("a");
        assertThat(applied).isEmpty();
        assertThat(ends).containsExactly("7 unknown", "8 unknown", "9 unknown");
        assertThat(faults).hasSize(1);
        assertThat(faults.get(0).code()).isEqualTo(Fault.Code.STATE_MACHINE_FAILED);
        assertThat(faults.get(0).message()).contains("entry 2:2").contains("no such command");
        assertThat(read).isCompletedExceptionally();
        assertThat(read.handle((v, e) -> ((NotDone) e.getCause()).reason()).join())
                .isEqualTo(NotDone.Reason.HALTED);
    }

    @Test
    void unprintableExceptionAlsoStopsTheStateMachineAndIsReported() {
        apply(
                applier,
                List.of(entry(1, EntryKind.COMMAND, "worse"), entry(2, EntryKind.COMMAND, "a")),
                new Proposal[] {proposal(7), proposal(8)});
        loop.runAll();
        assertThat(commands).isEmpty();
        assertThat(ends).containsExactly("7 unknown", "8 unknown");
        assertThat(faults).extracting(Fault::code).containsExactly(Fault.Code.STATE_MACHINE_FAILED);
        assertThat(faults.get(0).message()).contains("entry 2:1").contains("Unprintable");
    }

    /**
     * Otherwise later entries would be applied after a gap, and other proposals count as complete.
     */
    @Test
    void noEntryIsSkippedWhenACompletionThrows() {
        apply(
                applier,
                List.of(entry(1, EntryKind.COMMAND, "a"), entry(2, EntryKind.COMMAND, "b")),
                new Proposal[] {throwingProposal(), proposal(8)});
        apply(applier, List.of(entry(3, EntryKind.COMMAND, "c")), new Proposal[] {proposal(9)});
        loop.runAll();
        assertThat(commands).extracting(c -> c.payload().asString()).containsExactly("a");
        assertThat(applied).isEmpty();
        assertThat(ends).containsExactly("0 unknown", "8 unknown", "9 unknown");
        assertThat(faults).hasSize(1);
        assertThat(faults.get(0).message()).contains("the completion failed");
    }

    /** This happens if the host's loop loses a batch for lack of memory. */
    @Test
    void batchThatDoesNotFollowTheLastOneStopsTheReplica() {
        apply(applier, List.of(entry(1, EntryKind.COMMAND, "a")), new Proposal[] {proposal(7)});
        apply(applier, List.of(entry(3, EntryKind.COMMAND, "c")), new Proposal[] {proposal(9)});
        loop.runAll();
        assertThat(commands).hasSize(1);
        assertThat(faults).hasSize(1);
        assertThat(faults.get(0).message()).contains("received entry 3, but expected entry 2");
    }

    @Test
    void jvmErrorStopsApplyingAndReachesTheLoop() {
        Error error = new StackOverflowError();
        for (int i = 1; i <= 3; i++) {
            Proposal failing =
                    proposal(
                            i,
                            () -> {
                                throw error;
                            });
            apply(applier, List.of(entry(i, EntryKind.COMMAND, "a")), new Proposal[] {failing});
        }
        assertThatThrownBy(loop::runAll).isSameAs(error);
        loop.runAll();
        assertThat(commands).hasSize(1);
        assertThat(faults).isEmpty();
    }

    @Test
    void nothingIsAppliedToAStateThatCouldNotBeRestored() {
        SnapshotStore broken =
                (SnapshotStore)
                        Proxy.newProxyInstance(
                                SnapshotStore.class.getClassLoader(),
                                new Class<?>[] {SnapshotStore.class},
                                (store, method, arguments) -> {
                                    throw new UncheckedIOException(new IOException("no such disk"));
                                });
        Membership members =
                new Membership(
                        List.of(new ReplicaId(NodeId.of("n1"), new UUID(1, 1))),
                        List.of(),
                        List.of());
        applier.newSnapshots(broken)
                .restore(
                        new SnapshotMeta(new LogPosition(2, 7), 0, members, 100),
                        () -> applied.add(7L));
        apply(applier, List.of(entry(8, EntryKind.COMMAND, "a")), new Proposal[] {proposal(7)});
        loop.runAll();
        assertThat(commands).isEmpty();
        assertThat(applied).isEmpty();
        assertThat(ends).containsExactly("7 unknown");
        assertThat(faults).extracting(Fault::code).containsExactly(Fault.Code.STORAGE_FAILED);
        assertThat(faults.get(0).message()).contains("no such disk");
    }

    @Test
    void comparisonEntryProducesAHashOfTheAppliedState() {
        List<Entry> before =
                List.of(
                        entry(1, EntryKind.COMMAND, "a"),
                        entry(2, EntryKind.COMPARE_STATE, ""),
                        entry(3, EntryKind.COMMAND, "b"),
                        entry(4, EntryKind.COMPARE_STATE, ""));
        apply(applier, before, new Proposal[4]);
        loop.runAll();
        assertThat(hashes).extracting(StateHash::index).containsExactly(2L, 4L);
        assertThat(hashes).extracting(StateHash::machine).containsExactly(1L, 2L);
        assertThat(hashes.get(0).log()).isNotEqualTo(hashes.get(1).log());
    }

    @Test
    void queryThatThrowsFailsAlone() {
        CompletableFuture<Payload> bad = query("");
        CompletableFuture<Payload> good = query("?");
        loop.runAll();
        assertThat(bad.handle((v, e) -> ((NotDone) e.getCause()).reason()).join())
                .isEqualTo(NotDone.Reason.QUERY_FAILED);
        assertThat(good.join().asLong()).isZero();
        assertThat(faults).isEmpty();
    }

    @Test
    void queryWithAnUnprintableExceptionFailsAndReleasesItsBytes() {
        PendingBytes pending = new PendingBytes(new LongAdder());
        PendingRead<Stamped> bad = read("worse", pending);
        pending.add(bad.weightBytes());
        applier.query(List.of(bad));
        loop.runAll();
        assertThat(bad.future().handle((v, e) -> ((NotDone) e).reason()).join())
                .isEqualTo(NotDone.Reason.QUERY_FAILED);
        assertThat(pending.get()).isZero();
    }
}
