package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens groups: finds their replicas, or makes them, in the log's thread, many with one sync, and
 * not so many at once that the writes of the groups that run would wait for long; then opens what a
 * state machine keeps itself, and has the core begin in its loop.
 */
final class Openings {
    private static final int AT_ONCE = 256;

    private static final Logger LOG = LoggerFactory.getLogger(Openings.class);

    private final LogStore store;
    private final LogWriter writer;
    private final EventLoop logLoop;
    private final EventLoop readLoop;
    private final EventLoop receiveLoop;
    private final Clock clock;
    private final RaftListener listener;
    private final Queue<Opened> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    /**
     * What a group is opened with.
     *
     * @param listed the hosts that this one was told of
     */
    record Opened(
            GroupId group,
            List<NodeId> founders,
            List<NodeId> listed,
            StateMachine machine,
            GroupHandle handle,
            Executor snapshotLoop,
            long seed) {
        /** Nobody wants it any more. */
        boolean isClosed() {
            return handle.life().isOver();
        }

        /** Those that aren't founders, and whoever came without being listed. */
        List<NodeId> others() {
            TreeSet<NodeId> others = new TreeSet<>(listed);
            others.addAll(handle.home().replicas().connectedPeers());
            others.removeAll(founders);
            others.remove(handle.home().watch().node());
            return List.copyOf(others);
        }

        boolean asWitness() {
            return machine == NoState.OF_A_WITNESS;
        }
    }

    Openings(
            LogStore store,
            LogWriter writer,
            EventLoop logLoop,
            EventLoop readLoop,
            EventLoop receiveLoop,
            Clock clock,
            RaftListener listener) {
        this.store = store;
        this.writer = writer;
        this.logLoop = logLoop;
        this.readLoop = readLoop;
        this.receiveLoop = receiveLoop;
        this.clock = clock;
        this.listener = listener;
    }

    /** May be called by any thread. */
    void add(Opened opened) {
        waiting.add(opened);
        schedule();
    }

    private void schedule() {
        if (scheduled.compareAndSet(false, true)) {
            logLoop.execute(this::run);
        }
    }

    private void run() {
        scheduled.set(false);
        List<Opened> all = new ArrayList<>();
        while (all.size() < AT_ONCE && !waiting.isEmpty()) {
            Opened next = waiting.remove();
            if (!next.isClosed()) { // it may have been removed since
                all.add(next);
            }
        }
        makeNew(all);
        for (Opened opened : all) {
            try {
                if (!opened.isClosed()) {
                    found(recover(opened), opened);
                }
            } catch (Throwable e) {
                notOpened(opened.handle(), OpeningFaults.of(e), e);
            }
        }
        if (!waiting.isEmpty()) {
            schedule();
        }
    }

    private void makeNew(List<Opened> all) {
        Map<GroupId, Boolean> asWitness = new TreeMap<>();
        all.forEach(opened -> asWitness.put(opened.group(), opened.asWitness()));
        try {
            store.makeReplicas(asWitness);
        } catch (Throwable e) {
            LOG.debug("Each group hears of it that needs what couldn't be made", e);
        }
    }

    private RecoveredReplica recover(Opened opened) throws IOException {
        writer.forget(opened.group());
        RecoveredReplica recovered = store.replica(opened.group(), opened.asWitness());
        if (recovered.id().isWitness() != opened.asWitness()) {
            throw new StorageException(OpeningFaults.otherKind(recovered.id(), opened.group()));
        }
        return recovered;
    }

    /** In the log's thread. */
    private void found(RecoveredReplica replica, Opened opened) {
        if (opened.machine() instanceof DurableStateMachine durable) {
            opened.handle().applyQueue().execute(() -> openState(replica, durable, opened));
        } else {
            opened.handle().turn().post(() -> start(replica, null, opened));
        }
    }

    /**
     * In the apply loop. What the machine keeps must fit to the log before anything is promised.
     */
    private void openState(RecoveredReplica found, DurableStateMachine machine, Opened opened) {
        if (opened.isClosed()) {
            return;
        }
        try {
            OwnState own = new OwnStateOpening(opened.group(), found, machine).open();
            opened.handle()
                    .turn()
                    .post(() -> start(found.withOwnState(own.reached()), own, opened));
        } catch (StorageException e) {
            notOpened(opened.handle(), e.fault(), e);
        } catch (Throwable e) {
            notOpened(opened.handle(), OpeningFaults.stateNotOpened(opened.group(), e), e);
        }
    }

    private void notOpened(GroupHandle handle, Fault fault, Throwable why) {
        handle.log().error(LOG, "Group {} could not be opened", handle.group(), why);
        handle.turn()
                .post(
                        () -> {
                            handle.life().failedToOpen(fault);
                            listener.halted(handle.group(), fault);
                        });
    }

    /** In the host's loop. A replica that can't be taken up ends what was asked of it. */
    private void start(RecoveredReplica recovered, @Nullable OwnState own, Opened opened) {
        if (opened.isClosed()) {
            return;
        }
        GroupId group = opened.group();
        RaftOptions options = opened.handle().options();
        Replica replica;
        try {
            RaftCore core =
                    new RaftCore(
                            recovered,
                            opened.founders(),
                            opened.others(),
                            options,
                            opened.seed(),
                            clock.nanoTime());
            replica =
                    new Replica(
                            group,
                            core,
                            opened.handle().home(),
                            store,
                            readLoop,
                            opened.snapshotLoop(),
                            receiveLoop,
                            opened.machine(),
                            own,
                            opened.handle(),
                            options,
                            listener);
            SnapshotMeta snapshot = recovered.snapshot();
            if (snapshot != null) {
                replica.restore(snapshot);
            }
        } catch (Throwable e) {
            notOpened(opened.handle(), OpeningFaults.notTakenUp(group, recovered, e), e);
            return;
        }
        opened.handle().life().opened(replica);
    }
}
