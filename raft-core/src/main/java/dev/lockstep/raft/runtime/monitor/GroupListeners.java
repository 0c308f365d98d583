package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.RaftListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The listeners that were added to one open group. A listener becomes active on the core loop,
 * between two events, so that it learns of a current leadership exactly once.
 */
public final class GroupListeners implements Iterable<RaftListener> {
    private final GroupId group;
    private final GroupView view;
    private final Executor coreLoop;
    private List<RaftListener> pending = Collections.emptyList();

    /** Immutable. Replaced under this object's lock. */
    private volatile List<RaftListener> active = List.of();

    // Confined to the core loop.
    private @Nullable RaftListener host;
    private long leadingTerm;
    private @Nullable Fault haltedBy;

    /**
     * Records the events that a late listener must still receive, and reports every kind of halt as
     * a change of role. It is the first receiver, so that all listeners get that change before
     * {@code halted}.
     */
    private final class StateRecorder implements RaftListener {
        @Override
        public void leadershipTaken(GroupId group, long term) {
            leadingTerm = term;
        }

        @Override
        public void leadershipLost(GroupId group, long term) {
            leadingTerm = 0;
        }

        @Override
        public void halted(GroupId group, Fault fault) {
            if (haltedBy == null) { // a JVM error also stops the replicas that have halted before
                new GuardedListener(GroupListeners.this, lock())
                        .roleChanged(group, Role.HALTED, view.roleView().term(), null);
            }
            haltedBy = fault;
        }
    }

    public GroupListeners(GroupId group, GroupView view, Executor coreLoop) {
        this.group = group;
        this.view = view;
        this.coreLoop = coreLoop;
    }

    /**
     * Returns a listener that notifies the host's listener and then these. Called on the core loop.
     */
    public RaftListener after(RaftListener host) {
        this.host = host;
        return new GuardedListener(this, lock());
    }

    /** Returns the lock under which the host calls all of its listeners. */
    private Object lock() {
        RaftListener current = Objects.requireNonNull(host);
        return current instanceof GuardedListener guarded ? guarded.lock() : current;
    }

    /** Returns the receivers of one event, in order. An idle group retains no such list. */
    @Override
    public Iterator<RaftListener> iterator() {
        List<RaftListener> receivers = new ArrayList<>(2 + active.size());
        receivers.add(new StateRecorder());
        receivers.add(Objects.requireNonNull(host));
        receivers.addAll(active);
        return receivers.iterator();
    }

    /** Stops telling new listeners of a halt. Called on the core loop. */
    public void forgetHalt() {
        haltedBy = null;
    }

    /** Adds a listener unless it is present. Thread-safe. */
    public void add(RaftListener listener) {
        Objects.requireNonNull(listener, "listener");
        synchronized (this) {
            if (pending.contains(listener) || active.contains(listener)) {
                return;
            }
            if (pending.isEmpty()) {
                pending = new ArrayList<>();
            }
            pending.add(listener);
        }
        coreLoop.execute(() -> activate(listener));
    }

    /** Removes a listener if it is present. Thread-safe. */
    public synchronized void remove(RaftListener listener) {
        pending.remove(listener);
        active = active.stream().filter(each -> !each.equals(listener)).toList();
    }

    private void activate(RaftListener listener) {
        synchronized (this) {
            if (!pending.remove(listener)) {
                return;
            }
            active = Stream.concat(active.stream(), Stream.of(listener)).toList();
        }
        if (host == null) {
            return; // no event has happened yet
        }
        RaftListener guarded = new GuardedListener(List.of(listener), lock());
        if (leadingTerm != 0) {
            guarded.leadershipTaken(group, leadingTerm);
        }
        if (haltedBy != null) {
            guarded.halted(group, haltedBy);
        }
    }
}
