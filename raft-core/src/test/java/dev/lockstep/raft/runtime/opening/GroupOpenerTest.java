package dev.lockstep.raft.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.state.FounderSource;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.SuppliedClock;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.logging.LogRateLimiter;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.monitor.FlightRecorder;
import dev.lockstep.raft.runtime.proposal.MemberReleases;
import dev.lockstep.raft.runtime.proposal.ProposalValidator;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.ApplyQueue;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.replica.Replicas;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemorySnapshots;
import dev.lockstep.raft.spi.PeerBoots;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A group's lifecycle on one loop, with an unguarded listener. */
@Isolated
class GroupOpenerTest {
    private static final NodeId NODE = NodeId.of("n1");
    private static final RaftOptions OPTIONS = RaftOptions.defaults();

    private final ManualLoop loop = new ManualLoop();
    private long nowNanos = 1;
    private final SuppliedClock clock = new SuppliedClock(this::now);
    private final List<GroupHandle> closed = new ArrayList<>();
    private boolean failsToOpen;
    private @Nullable Error thrownByEffect;
    private boolean throwsOnce;
    private final CoreLoop coreLoop =
            RecordingTransport.coreLoop(clock, new ArrayList<>(), RaftMetrics.NONE);
    private final Replicas replicas = new Replicas(coreLoop);
    private final LogStore store =
            (LogStore)
                    Proxy.newProxyInstance(
                            LogStore.class.getClassLoader(),
                            new Class<?>[] {LogStore.class},
                            this::store);
    private final GroupCommitWriter writer =
            new GroupCommitWriter(
                    store, loop, clock, 1, new Disk(), RaftMetrics.NONE, FlightRecorder::noSync);
    private final GroupOpener openings =
            new GroupOpener(
                    new Replica.Host(
                            store,
                            loop,
                            loop,
                            new SessionMemory(
                                    () -> 1 << 20, members -> new MemberCapabilities(0, 1 << 20)),
                            null,
                            node -> null,
                            MemberReleases.UNKNOWN,
                            node -> {}),
                    writer,
                    loop,
                    clock,
                    new RaftListener() {},
                    handle -> {});

    /** Listeners cannot make an effect fail, so the clock throws while a role change runs. */
    private long now() {
        Error thrown = thrownByEffect;
        if (thrown != null
                && StackWalker.getInstance()
                        .walk(
                                frames ->
                                        frames.anyMatch(
                                                frame ->
                                                        frame.getMethodName()
                                                                .equals("roleChanged")))) {
            thrownByEffect = throwsOnce ? null : thrown;
            throw thrown;
        }
        return nowNanos;
    }

    /** A store that accepts every call and keeps nothing. */
    private @Nullable Object store(Object self, Method method, Object[] arguments)
            throws Throwable {
        if (method.isDefault()) {
            return InvocationHandler.invokeDefault(self, method, arguments);
        }
        return switch (method.getName()) {
            case "identity" -> new HostIdentity(new ClusterId("c"), NODE, new UUID(1, 1), 1, 1);
            case "replica" -> {
                if (failsToOpen) {
                    throw new IOException("thrown by a test");
                }
                yield empty();
            }
            case "snapshots" -> new MemorySnapshots();
            case "recordedDifference" -> OptionalLong.empty();
            case "recordedHash" -> Payload.EMPTY;
            case "peerBoots" -> PeerBoots.NONE;
            default -> null;
        };
    }

    private static RecoveredReplica empty() {
        return new RecoveredReplica(
                new ReplicaId(NODE, new UUID(0x4000, 1L << 63)),
                null,
                HardState.INITIAL,
                null,
                LogPosition.ZERO,
                List.of(),
                0,
                0,
                List.of(),
                List.of(),
                null,
                null);
    }

    private static final class Disk implements GroupCommitWriter.Listener {
        @Override
        public void written(
                List<GroupCommitWriter.Job> durable,
                List<GroupCommitWriter.Refused> refused,
                @Nullable DiskFullException full) {
            durable.forEach(job -> job.lane().coreLoop().post(() -> job.lane().durable(job)));
        }

        @Override
        public void invalid(GroupCommitWriter.Job job, Fault fault) {
            throw new AssertionError(fault);
        }

        @Override
        public void full(DiskFullException why) {
            throw new AssertionError(why);
        }

        @Override
        public void failed(Fault fault) {
            throw new AssertionError(fault);
        }
    }

    /** Answers with nothing. */
    private static final class Machine implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload question) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    private GroupHandle open(String name) {
        GroupHandle handle = handle(name);
        begin(handle);
        return handle;
    }

    private void begin(GroupHandle handle) {
        openings.add(
                new GroupOpener.Request(
                        handle.group(),
                        List.of(NODE),
                        FounderSource.CONFIGURED,
                        List.of(NODE),
                        new Machine(),
                        handle,
                        new GroupTasks(loop::execute),
                        1,
                        false,
                        request -> {}));
        loop.runAll();
    }

    private GroupHandle handle(String name) {
        GroupId group = GroupId.of(name);
        ApplyQueue queue =
                new ApplyLoops(apply -> loop, 1, new QueryLoops(query -> loop, 1), clock)
                        .queue(group);
        return new GroupHandle(
                new GroupContext(
                        group,
                        coreLoop,
                        OPTIONS,
                        queue,
                        new Callbacks(Runnable::run, null),
                        false,
                        1),
                replicas,
                new ProposalValidator(new Machine(), null),
                new PendingBytes(new LongAdder()),
                closed::add);
    }

    private void passTime() {
        nowNanos += OPTIONS.electionTimeout().toNanos();
        loop.fireTimers();
    }

    /** A disk fails for all groups of a host at once, and each would log a stack trace. */
    @Test
    void openFailureLogsAreRateLimited() {
        coreLoop.start("core", loop, writer);
        failsToOpen = true;
        try (LoggedLines lines = new LoggedLines(GroupOpener.class)) {
            for (int i = 0; i < 3 * LogRateLimiter.MAX_PER_SECOND; i++) {
                GroupHandle group = open("g" + i);
                assertThat(group.view().roleView().fault()).isNotNull();
            }
            assertThat(lines.all()).hasSize(LogRateLimiter.MAX_PER_SECOND);
            assertThat(lines.all().get(7).getMDCPropertyMap())
                    .containsEntry("raft.node", "n1")
                    .containsEntry("raft.group", "g7");
        }
    }

    /** Otherwise the group could not be reopened until its host restarts. */
    @Test
    void replicaThatFailsInItsLastStepIsClosedAnyway() {
        coreLoop.start("core", loop, writer);
        GroupHandle group = open("g");
        for (int i = 0; i < 10 && group.view().roleView().role() != Role.LEADER; i++) {
            passTime();
        }
        assertThat(group.view().roleView().role()).isEqualTo(Role.LEADER);
        thrownByEffect = new AssertionError("thrown by a test");
        CompletableFuture<Void> end = group.lifecycle().close(Duration.ZERO);
        for (int i = 0; i < 10 && !end.isDone(); i++) {
            passTime();
        }
        assertThat(end).isCompleted();
        assertThat(closed).containsExactly(group);
        assertThat(replicas.get(group.group().key())).isNull();
    }

    /** The core has lost effects, so later ones would run after a gap. */
    @Test
    void replicaHaltsWhenAnEffectThrows() {
        coreLoop.start("core", loop, writer);
        GroupHandle group = open("g");
        for (int i = 0; i < 10 && group.view().roleView().role() != Role.LEADER; i++) {
            passTime();
        }
        thrownByEffect = new AssertionError("thrown by a test");
        throwsOnce = true;
        Replica replica = Objects.requireNonNull(replicas.get(group.group().key()));
        group.context().turn().post(() -> replica.step(new Event.Resign()));
        loop.runAll();
        assertThat(thrownByEffect).isNull();

        assertThat(group.view().roleView().role()).isEqualTo(Role.HALTED);
        assertThat(group.view().roleView().fault().code()).isEqualTo(Fault.Code.BUG);
    }

    /** A rejection by the leader costs its loop a turn, and turns are long under overload. */
    @Test
    void overloadIsRejectedBeforeItReachesTheLeader() {
        coreLoop.start("core", loop, writer);
        GroupHandle group = open("g");
        for (int i = 0; i < 10 && group.view().roleView().role() != Role.LEADER; i++) {
            passTime();
        }
        Payload large = Payload.wrap(new byte[OPTIONS.maxPayloadBytes()]);
        int fitting = OPTIONS.maxUncommittedBytes() / (large.size() + Entry.OVERHEAD_BYTES);
        for (int flood = 0; flood < 3; flood++) {
            List<CompletableFuture<Payload>> asked = new ArrayList<>();
            for (int i = 0; i < fitting + 20; i++) {
                asked.add(group.propose(large));
            }
            assertThat(asked).filteredOn(CompletableFuture::isDone).hasSize(20);
            loop.runAll();
            assertThat(asked)
                    .filteredOn(each -> !each.isCompletedExceptionally())
                    .hasSize(fitting)
                    .allMatch(CompletableFuture::isDone);
        }
    }

    @Test
    void leaderWaitersAreBounded() {
        coreLoop.start("core", loop, writer);
        GroupHandle group = open("g");
        List<CompletableFuture<NodeId>> asked = new ArrayList<>();
        for (int i = 0; i < Waiter.MAX_WAITERS; i++) {
            asked.add(group.operator().awaitLeader());
        }
        assertThatThrownBy(group.operator().awaitLeader()::join)
                .hasCauseInstanceOf(Overloaded.class);
        assertThatThrownBy(group.operator().snapshot()::join).hasCauseInstanceOf(Overloaded.class);
        asked.get(0).cancel(false); // a cancellation frees a slot
        asked.add(group.operator().awaitLeader());
        assertThatThrownBy(group.operator().awaitLeader()::join)
                .hasCauseInstanceOf(Overloaded.class);
        for (int i = 0; i < 10 && group.view().roleView().role() != Role.LEADER; i++) {
            passTime();
        }
        assertThat(asked).allMatch(CompletableFuture::isDone);
        CompletableFuture<NodeId> later = group.operator().awaitLeader();
        loop.runAll();
        assertThat(later).isCompletedWithValue(NODE);
    }

    /** An expired proposal must use no capacity once the replica leads. */
    @Test
    void requestThatExpiresDuringOpeningIsDropped() {
        coreLoop.start("core", loop, writer);
        GroupHandle group = handle("g");
        Payload large = Payload.wrap(new byte[OPTIONS.maxPayloadBytes()]);
        List<CompletableFuture<Payload>> early = new ArrayList<>();
        for (int i = 0; i <= OPTIONS.maxUncommittedBytes() / large.size(); i++) {
            early.add(group.propose(large));
        }
        loop.runAll();
        nowNanos += OPTIONS.proposalTimeout().toNanos();
        loop.fireTimers();
        assertThat(early).allMatch(CompletableFuture::isCompletedExceptionally);
        begin(group);
        for (int i = 0; i < 10 && group.view().roleView().role() != Role.LEADER; i++) {
            passTime();
        }
        CompletableFuture<Payload> later = group.propose(Payload.of(1));
        loop.runAll();
        assertThat(later).isCompleted();
    }
}
