package dev.lockstep.raft.runtime.monitor;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.spi.RaftListener;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The listeners that were added to one open group. A listener becomes active on the core loop,
 * between two events, so that it learns of a current leadership exactly once.
 */
public final class GroupListeners {
    private final GroupId group;
    private final Executor coreLoop;
    private List<RaftListener> pending = Collections.emptyList();
    private final List<RaftListener> active = new CopyOnWriteArrayList<>();
    private final CurrentState state = new CurrentState();

    /** The lock under which the host calls all of its listeners. Confined to the core loop. */
    private Object hostLock = new Object();

    /** Records the events that a late listener must still receive. Confined to the core loop. */
    private static final class CurrentState implements RaftListener {
        long leadingTerm;
        @Nullable Fault haltedBy;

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
            haltedBy = fault;
        }
    }

    public GroupListeners(GroupId group, Executor coreLoop) {
        this.group = group;
        this.coreLoop = coreLoop;
    }

    /**
     * Returns a listener that notifies the host's listener and then these. Called on the core loop.
     */
    public RaftListener after(RaftListener host) {
        hostLock = host instanceof GuardedListener guarded ? guarded.lock() : host;
        return new GuardedListener(
                List.of(host, state, new GuardedListener(active, hostLock)), hostLock);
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
        active.remove(listener);
    }

    private void activate(RaftListener listener) {
        synchronized (this) {
            if (!pending.remove(listener)) {
                return;
            }
            active.add(listener);
        }
        RaftListener guarded = new GuardedListener(List.of(listener), hostLock);
        if (state.leadingTerm != 0) {
            guarded.leadershipTaken(group, state.leadingTerm);
        }
        if (state.haltedBy != null) {
            guarded.halted(group, state.haltedBy);
        }
    }
}
