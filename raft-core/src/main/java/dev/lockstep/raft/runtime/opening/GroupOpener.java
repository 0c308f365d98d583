package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.log.CommandTracker;
import dev.lockstep.raft.core.state.FounderSource;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.apply.ApplyFaults;
import dev.lockstep.raft.runtime.apply.DurableMachineState;
import dev.lockstep.raft.runtime.apply.DurableStateOpener;
import dev.lockstep.raft.runtime.apply.StoreCondition;
import dev.lockstep.raft.runtime.apply.WitnessStateMachine;
import dev.lockstep.raft.runtime.comparison.RecordedHash;
import dev.lockstep.raft.runtime.files.DescriptorShortage;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.GroupTasks;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.monitor.ComparisonStatus;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoreFullException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Opens groups in three steps: recovers or creates the replica on the log loop, opens a durable
 * state machine on its apply thread, and starts the core on its core loop. New replicas share a
 * sync, in batches small enough not to delay the writes of running groups.
 */
public final class GroupOpener {
    private static final int MAX_BATCH = 256;

    private static final Logger LOG = Loggers.of(GroupOpener.class);

    private final LogStore store;
    private final GroupCommitWriter writer;
    private final EventLoop logLoop;
    private final Replica.Host host;
    private final Clock clock;
    private final RaftListener listener;
    private final Consumer<GroupHandle> applyOptionChanges;
    private final Queue<Request> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /**
     * A request to open a group.
     *
     * @param listed the configured peers
     * @param isReset whether the state machine has served a replica that was just deleted
     * @param restart opens the replica again with such a request, without deleting anything
     */
    record Request(
            GroupId group,
            List<NodeId> founders,
            FounderSource source,
            List<NodeId> listed,
            StateMachine machine,
            GroupHandle handle,
            GroupTasks snapshotLoop,
            long seed,
            boolean isReset,
            Consumer<Request> restart) {
        Request again(long nextSeed) {
            return new Request(
                    group,
                    founders,
                    source,
                    listed,
                    machine,
                    handle,
                    snapshotLoop,
                    nextSeed,
                    false,
                    restart);
        }

        /** Returns whether only a snapshot can replace the old state. A durable one is cleared. */
        boolean requiresSnapshot() {
            return isReset && !asWitness() && !(machine instanceof DurableStateMachine);
        }

        /** Returns whether the group was closed while it was being opened. */
        boolean isClosed() {
            return handle.lifecycle().isStopped();
        }

        /** Returns the configured or connected peers that are not initial voters. */
        List<NodeId> others() {
            TreeSet<NodeId> others = new TreeSet<>(listed);
            others.addAll(handle.context().coreLoop().peers().connected());
            others.removeAll(founders);
            others.remove(handle.context().coreLoop().failureDetector().node());
            return List.copyOf(others);
        }

        boolean asWitness() {
            return machine == WitnessStateMachine.INSTANCE;
        }
    }

    public GroupOpener(
            Replica.Host host,
            GroupCommitWriter writer,
            EventLoop logLoop,
            Clock clock,
            RaftListener listener,
            Consumer<GroupHandle> applyOptionChanges) {
        this.applyOptionChanges = applyOptionChanges;
        this.host = host;
        this.store = host.store();
        this.writer = writer;
        this.logLoop = logLoop;
        this.clock = clock;
        this.listener = listener;
    }

    /** Queues a request. Thread-safe. */
    void add(Request request) {
        try {
            applyOptionChanges.accept(request.handle());
        } catch (IllegalArgumentException e) {
            // A conflicting change came while the group was opening.
            notOpened(request.handle(), OpeningFaults.of(e), e);
            return;
        }
        waiting.add(request);
        schedule();
    }

    private void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            logLoop.execute(this::run);
        }
    }

    private void run() {
        scheduled.set(false);
        List<Request> all = new ArrayList<>();
        while (all.size() < MAX_BATCH && !waiting.isEmpty()) {
            Request next = waiting.remove();
            // A closed group may already have been removed.
            if (!next.isClosed() && !haltIfFound(next) && !haltIfRecorded(next)) {
                all.add(next);
            }
        }
        createReplicas(all);
        writer.forget(all.stream().map(Request::group).collect(Collectors.toSet()));
        for (Request request : all) {
            try {
                if (!request.isClosed()) {
                    onRecovered(recover(request), request);
                }
            } catch (Throwable e) {
                JvmErrors.rethrow(e);
                notOpened(request.handle(), OpeningFaults.of(e), e);
            }
        }
        if (!waiting.isEmpty()) {
            schedule();
        }
    }

    /** Halts a group whose state this process has found to be untrustworthy. */
    private boolean haltIfFound(Request request) {
        CompletableFuture<Fault> report = writer.faults().found(request.group());
        if (report != null) {
            haltWith(report, request);
        }
        return report != null;
    }

    /** Halts a group whose state an earlier process found to be untrustworthy. */
    private boolean haltIfRecorded(Request request) {
        try {
            Fault fault = store.recordedFault(request.group());
            if (fault == null) {
                return false;
            }
            if (fault.code() == Fault.Code.FOUNDING_MISMATCH && isUnusedJoiner(request)) {
                writer.remove(request.group());
                LOG.info(
                        "Replaced the empty replica of {}, which had another history",
                        request.group());
                return false;
            }
            notOpened(request.handle(), fault, new StorageException(fault));
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            notOpened(request.handle(), OpeningFaults.of(e), e);
        }
        return true;
    }

    /**
     * Returns whether a managed replica holds only a bootstrap record that omits it, and would not
     * bootstrap without that. Its manager cannot tell, because a recorded fault prevents loading.
     */
    private boolean isUnusedJoiner(Request request) throws IOException {
        if (request.source() != FounderSource.MANAGED
                || request.founders().contains(store.identity().node())) {
            return false;
        }
        RecoveredReplica replica = recover(request);
        Membership members = replica.membership();
        return replica.lastIndex() == 0
                && replica.snapshot() == null
                && replica.damage() == null
                && members != null
                && !members.contains(replica.id());
    }

    private void haltWith(CompletableFuture<Fault> report, Request request) {
        CompletableFuture<Void> unusedReport =
                report.thenAccept(
                        fault -> notOpened(request.handle(), fault, new StorageException(fault)));
    }

    private void createReplicas(List<Request> all) {
        Map<GroupId, Boolean> asWitness = new TreeMap<>();
        all.forEach(request -> asWitness.put(request.group(), request.asWitness()));
        try {
            store.makeReplicas(asWitness);
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            LOG.debug("Creating replicas failed; each affected group reports its own error", e);
        }
    }

    private RecoveredReplica recover(Request request) throws IOException {
        RecoveredReplica recovered = store.replica(request.group(), request.asWitness());
        if (recovered.id().isWitness() != request.asWitness()) {
            throw new StorageException(OpeningFaults.otherKind(recovered.id(), request.group()));
        }
        return recovered;
    }

    /** What the log thread has read besides the replica. */
    private record Stored(CommandTracker commands, RecordedHash hash) {}

    /** Continues with a recovered replica. Called on the log loop. */
    private void onRecovered(RecoveredReplica replica, Request request) {
        Stored stored =
                new Stored(
                        StoredCommands.find(store, request.group(), replica, request.machine()),
                        new RecordedHash(store, request.group(), host.receiveLoop()));
        OptionalLong differed = writer.faults().difference(request.group());
        request.handle()
                .context()
                .view()
                .comparison(
                        differed.isPresent()
                                ? ComparisonStatus.differs(differed.getAsLong())
                                : ComparisonStatus.CLEARED);
        if (request.machine() instanceof DurableStateMachine durable) {
            Executor apply = request.handle().context().applyQueue();
            Runnable open = () -> openState(replica, stored, durable, request);
            if (durable instanceof CheckpointStateMachine) {
                // A download that the previous replica is still publishing looks like a leftover.
                host.receiveLoop()
                        .execute(
                                () -> {
                                    if (!request.isClosed()) {
                                        apply.execute(open);
                                    }
                                });
            } else {
                apply.execute(open);
            }
        } else {
            request.handle().context().turn().post(() -> start(replica, stored, null, request));
        }
    }

    /**
     * Checks the durable state against the log before the core starts. Runs on the apply thread.
     */
    private void openState(
            RecoveredReplica found, Stored stored, DurableStateMachine machine, Request request) {
        if (request.isClosed()) {
            return;
        }
        try {
            DurableMachineState state =
                    new DurableStateOpener(request.group(), found, machine).open(store.snapshots());
            request.handle().context().view().storeFull(null, false);
            state.onFailure(
                    cause -> {
                        if (DescriptorShortage.isCauseOf(cause)) {
                            request.restart().accept(request);
                        }
                    });
            if (request.isReset()) {
                state.markObsolete();
            }
            request.handle()
                    .context()
                    .turn()
                    .post(() -> start(found.withOwnState(state.reached()), stored, state, request));
        } catch (StoreFullException e) {
            waitForSpace(request, e, () -> openState(found, stored, machine, request));
        } catch (StorageException e) {
            if (e.fault().code() == Fault.Code.LOG_REVERTED) {
                // The store is the only evidence, and the log's other groups have none.
                haltWith(writer.faults().recordForDirectory(e.fault()), request);
            } else {
                notOpened(request.handle(), e.fault(), e);
            }
        } catch (Throwable e) {
            JvmErrors.rethrowOutOfMemory(e);
            if (DescriptorShortage.isCauseOf(e)) {
                ReplicaRestart.reportWait(request.handle().context(), e);
                retryLater(request, () -> openState(found, stored, machine, request));
            } else {
                notOpened(request.handle(), OpeningFaults.stateNotOpened(request.group(), e), e);
            }
        }
    }

    private static void waitForSpace(Request request, StoreFullException cause, Runnable retry) {
        GroupContext context = request.handle().context();
        if (!context.view().waitsForStore()) {
            Fault full = ApplyFaults.storeFull(request.group(), cause);
            context.view().storeFull(full, true);
            context.log().error(LOG, "{}", full);
        }
        retryLater(request, retry);
    }

    private static void retryLater(Request request, Runnable retry) {
        GroupContext context = request.handle().context();
        context.coreLoop()
                .threadSafeTimer
                .accept(
                        () -> {
                            if (!request.isClosed()) {
                                context.applyQueue().execute(retry);
                            }
                        },
                        StoreCondition.RETRY_NANOS);
    }

    private void notOpened(GroupHandle handle, Fault fault, Throwable cause) {
        handle.context().log().error(LOG, "Group {} could not be opened", handle.group(), cause);
        handle.context()
                .turn()
                .post(
                        () -> {
                            handle.lifecycle().failedToOpen(fault);
                            handle.lifecycle()
                                    .listeners()
                                    .after(listener)
                                    .halted(handle.group(), fault);
                        });
    }

    /** Starts the replica on its core loop, or fails its queued requests. */
    private void start(
            RecoveredReplica recovered,
            Stored stored,
            @Nullable DurableMachineState state,
            Request request) {
        // A fault of the directory may have been found since the replica was recovered.
        if (request.isClosed() || haltIfFound(request)) {
            return;
        }
        GroupId group = request.group();
        RaftOptions options = request.handle().options();
        Replica replica;
        try {
            RaftCore core =
                    new RaftCore(
                            recovered,
                            request.founders(),
                            request.others(),
                            request.source(),
                            stored.commands(),
                            options,
                            request.seed(),
                            clock.nanoTime());
            if (state != null) {
                core.controls().setInitialStore(state.initialStore());
            }
            replica =
                    new Replica(
                            core,
                            options,
                            host,
                            request.handle().callers(),
                            request.machine(),
                            state,
                            stored.hash(),
                            request.snapshotLoop(),
                            request.handle().lifecycle().listeners().after(listener));
            SnapshotMeta snapshot = recovered.snapshot();
            if (snapshot != null) {
                replica.restore(snapshot);
            } else if (request.requiresSnapshot()) {
                replica.requireSnapshot();
            } else if (state != null) {
                replica.checkStore();
            }
            replica.reads().comparison.open();
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            notOpened(request.handle(), OpeningFaults.notLoaded(group, recovered, e), e);
            return;
        }
        request.handle().lifecycle().opened(replica);
        replica.resumeTransfers();
        if (request.handle().context().coreLoop().isDraining()) {
            request.handle().operator().drainChanged();
        }
    }
}
