package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.Openings.Opened;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.StoredReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a host: which are open, and what the log keeps of the others. Any thread may call
 * it.
 */
public final class HostGroups {
    /** By their keys. Changed here alone, under this one's lock. */
    private final Map<Long, GroupHandle> open;

    private final List<NodeId> nodes;
    private final GroupOptions options;
    private final SplittableRandom random;
    private final Callbacks callbacks;
    private final LogStore store;
    private final LogWriter writer;
    private final HostLoop first;
    private final EventLoop logLoop;
    private final EventLoop receiveLoop;
    private final Placement placement;
    private final Openings openings;

    /** Groups whose replicas are being taken from the log. */
    private final Map<GroupId, Removal> removing = new TreeMap<>();

    /** Of all groups. */
    private final LongAdder pendingBytes = new LongAdder();

    private boolean closed;

    HostGroups(
            Map<Long, GroupHandle> open,
            List<NodeId> nodes,
            GroupOptions options,
            SplittableRandom random,
            Callbacks callbacks,
            LogStore store,
            LogWriter writer,
            HostLoop first,
            EventLoop logLoop,
            EventLoop receiveLoop,
            Placement placement,
            Openings openings) {
        this.open = open;
        this.nodes = nodes;
        this.options = options;
        this.random = random;
        this.callbacks = callbacks;
        this.store = store;
        this.writer = writer;
        this.first = first;
        this.logLoop = logLoop;
        this.receiveLoop = receiveLoop;
        this.placement = placement;
        this.openings = openings;
    }

    /** Null when it isn't open here. */
    public @Nullable GroupHandle group(GroupId group) {
        GroupHandle handle = open.get(group.key());
        return handle == null || !handle.group().equals(group) ? null : handle;
    }

    /**
     * Opens a group's replica here. Returns before that is done; the handle may be used at once.
     *
     * @throws IllegalStateException when the group is open here already, or the host is closed
     */
    public GroupHandle open(GroupId group, StateMachine machine) {
        return open(group, nodes, machine);
    }

    /**
     * Opens the replica of a group that others have founded, and has it become a voter.
     *
     * @throws IllegalArgumentException when there are no other peers
     * @throws IllegalStateException when the group is open here already, or the host is closed
     */
    public GroupHandle join(GroupId group, StateMachine machine) {
        NodeId self = store.identity().node();
        List<NodeId> others = nodes.stream().filter(node -> !node.equals(self)).toList();
        GroupHandle handle = open(group, others, machine);
        new Joining(handle, self).ask();
        return handle;
    }

    /** Opens a witness, which has no state machine. */
    public GroupHandle openWitness(GroupId group) {
        return open(group, nodes, NoState.OF_A_WITNESS);
    }

    /** Opens a witness of a group that these nodes found. */
    public GroupHandle openWitness(GroupId group, List<NodeId> founders) {
        return open(group, founders, NoState.OF_A_WITNESS);
    }

    /**
     * Opens the replica of a group that these nodes found.
     *
     * @throws IllegalArgumentException when a founder isn't among the peers, or there is none
     * @throws IllegalStateException when the group is open here already, or the host is closed
     */
    public GroupHandle open(GroupId group, List<NodeId> founders, StateMachine machine) {
        if (founders.isEmpty() || !nodes.containsAll(founders)) {
            throw new IllegalArgumentException(
                    "the founders of group "
                            + group
                            + " must be some of the peers "
                            + nodes
                            + ": "
                            + founders);
        }
        RaftOptions groupOptions = options.of(group);
        GroupHandle handle;
        Placement.Place place;
        long seed;
        synchronized (this) {
            if (closed) {
                throw new IllegalStateException("this host is closed");
            }
            GroupHandle before = open.get(group.key());
            if (before != null) {
                throw OpeningFaults.isOpen(group, before);
            }
            if (removing.containsKey(group)) {
                throw new IllegalStateException(
                        "group " + group + " is just being removed from this host");
            }
            seed = random.nextLong();
            place = placement.hold(group);
            // Ids of proposals begin anywhere, so that an answer to an earlier process isn't taken
            // for one to this.
            handle =
                    new GroupHandle(
                            group,
                            place.host,
                            groupOptions,
                            place.apply,
                            callbacks,
                            new PendingBytes(pendingBytes, open::size),
                            random.nextLong() >>> 1,
                            this::forget);
            open.put(group.key(), handle);
        }
        first.metrics().groupOpened(group);
        openings.add(new Opened(group, founders, nodes, machine, handle, place.snapshot, seed));
        return handle;
    }

    /** What the log keeps of groups that aren't open here, by group. */
    public List<StoredReplica> unopened() {
        List<StoredReplica> kept = new ArrayList<>(store.replicas());
        kept.removeIf(replica -> open.containsKey(replica.group().key()));
        return kept;
    }

    /**
     * Forgets the replica of a group that is closed here, or is being closed.
     *
     * @param evenOfMember whether it matters not that the group counts on it
     */
    public CompletableFuture<Void> remove(GroupId group, boolean evenOfMember) {
        GroupHandle closing;
        Placement.Place place;
        Removal removal;
        synchronized (this) {
            closing = group(group);
            NotDone refusal = refusalToRemove(group, closing);
            if (refusal != null) {
                return CompletableFuture.failedFuture(refusal);
            }
            removal =
                    new Removal(
                            group, evenOfMember, store, writer, callbacks, () -> removed(group));
            removing.put(group, removal);
            place = placement.hold(group);
        }
        CompletableFuture<Void> stopped =
                closing == null ? CompletableFuture.completedFuture(null) : closing.life().close();
        // What was begun for the group ends first: a snapshot that is being written would outlive
        // it.
        CompletableFuture<Void> unusedRun =
                stopped.thenRunAsync(() -> {}, place.apply)
                        .thenRunAsync(() -> {}, place.snapshot)
                        .thenRunAsync(() -> {}, receiveLoop::execute)
                        .thenRunAsync(removal::run, logLoop::execute);
        EventLoop.Cancellation unusedDeadline =
                first.loop()
                        .at(
                                first.clock().nanoTime()
                                        + options.host().proposalTimeout().toNanos(),
                                removal::expire);
        return removal.future();
    }

    /** Or not: nothing is done to it any more. */
    private void removed(GroupId group) {
        synchronized (this) {
            removing.remove(group);
        }
        placement.letGo(group, new CompletableFuture<>());
    }

    /** Opens and removes nothing more; returns what is open. */
    synchronized List<GroupHandle> close() {
        closed = true;
        return List.copyOf(open.values());
    }

    /** Those that wait for something that is stuck would wait for ever: their timers are gone. */
    void endRemovals() {
        List<Removal> left;
        synchronized (this) {
            left = List.copyOf(removing.values());
        }
        left.forEach(Removal::expire);
    }

    private @Nullable NotDone refusalToRemove(GroupId group, @Nullable GroupHandle handle) {
        if (closed) {
            return new NotDone(
                    NotDone.Reason.CLOSED, "this host is closed; group " + group + " stays on it");
        }
        boolean isOpen = handle != null && !handle.life().isClosing();
        if (isOpen || removing.containsKey(group)) {
            return new NotDone(
                    NotDone.Reason.REFUSED,
                    "group "
                            + group
                            + (isOpen
                                    ? " is open on this host; close it first. Nothing was done"
                                    : " is being removed from this host already"));
        }
        return null;
    }

    private void forget(GroupHandle handle) {
        first.metrics().groupClosed(handle.group()); // before it can be opened again
        synchronized (this) {
            open.remove(handle.group().key(), handle);
        }
        placement.letGo(handle.group(), handle.life().idle());
    }
}
