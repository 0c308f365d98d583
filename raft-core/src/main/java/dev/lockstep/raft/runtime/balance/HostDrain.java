package dev.lockstep.raft.runtime.balance;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Starts and ends a host's drain. Each replica hands over by itself once it is notified; this class
 * paces the notifications and observes the result. Thread-safe.
 *
 * <p>No test asserts the limit on concurrent transfers.
 */
public final class HostDrain {
    /** Notifying a group wakes it and may start an election, so thousands must not coincide. */
    private static final int GROUPS_PER_STEP = 128;

    private static final long STEP_NANOS = 50_000_000;

    /** Long enough for one failed transfer and its retry. */
    private static final int PATIENCE_TIMEOUTS = 4;

    private final NodeId self;
    private final List<CoreLoop> loops;
    private final CoreLoop first;
    private final Collection<GroupHandle> open;
    private final Callbacks callbacks;
    private final Set<PendingCall<LeaderBalance>> calls = new LinkedHashSet<>();
    private boolean closed;

    public HostDrain(
            NodeId self, List<CoreLoop> loops, Collection<GroupHandle> open, Callbacks callbacks) {
        this.self = self;
        this.loops = loops;
        this.first = loops.get(0);
        this.open = open;
        this.callbacks = callbacks;
    }

    public boolean isDraining() {
        return first.isDraining();
    }

    /** Starts or ends the drain, and completes when leadership has stopped moving away. */
    public synchronized CompletableFuture<LeaderBalance> set(boolean draining) {
        if (closed) {
            return ManagedFuture.failed(hostClosed());
        }
        loops.forEach(loop -> loop.draining(draining));
        Round round = new Round();
        calls.add(round.call);
        first.post(round::step);
        return round.call.future();
    }

    /** Fails the pending calls, whose timers will no longer fire. */
    public synchronized void close() {
        closed = true;
        for (PendingCall<LeaderBalance> call : calls) {
            call.deliver(() -> call.future().completeExceptionally(hostClosed()));
        }
        calls.clear();
    }

    private synchronized void complete(PendingCall<LeaderBalance> call, LeaderBalance result) {
        if (calls.remove(call)) {
            call.deliver(() -> call.future().complete(result));
        }
    }

    private static NotDone hostClosed() {
        return new NotDone(
                NotDone.Reason.CLOSED, "this host is closed and no longer leads any group");
    }

    /** One call's pass over the groups. Runs on the first core loop. */
    private final class Round {
        final PendingCall<LeaderBalance> call = new PendingCall<>(callbacks, first);
        private final List<GroupHandle> groups = new ArrayList<>(open);
        private final Set<GroupHandle> led = new LinkedHashSet<>();
        private final SortedMap<GroupId, NodeId> moved = new TreeMap<>();
        private int notified;
        private long progressNanos;

        Round() {
            groups.sort(Comparator.comparing(GroupHandle::group));
        }

        void step() {
            long now = first.clock().nanoTime();
            int before = notified + moved.size();
            groups.forEach(this::observe);
            for (int i = 0; i < GROUPS_PER_STEP && notified < groups.size(); i++) {
                groups.get(notified++).operator().drainChanged();
            }
            boolean progressed = notified + moved.size() > before;
            progressNanos = progressed ? now : progressNanos;
            if (progressed || (isDraining() && mayStillMove(now - progressNanos))) {
                first.after(STEP_NANOS, this::step);
            } else {
                complete(call, result());
            }
        }

        private void observe(GroupHandle group) {
            ReplicaId leader = group.view().roleView().leader();
            if (group.lifecycle().stopped().isDone()) {
                led.remove(group);
            } else if (leader != null && leader.node().equals(self)) {
                led.add(group);
            } else if (leader != null && led.remove(group)) {
                moved.put(group.group(), leader.node());
            }
        }

        private boolean mayStillMove(long idleNanos) {
            return led.stream()
                    .map(group -> group.options().electionTimeout())
                    .anyMatch(timeout -> idleNanos < PATIENCE_TIMEOUTS * timeout.toNanos());
        }

        private LeaderBalance result() {
            String cause =
                    isDraining()
                            ? "no other voter is reachable, up to date, healthy and not drained;"
                                    + " leadership will move when one is"
                            : "the drain was ended";
            RaftException stays = NotDone.refusedForNow(self + " remains the leader: " + cause);
            RaftException unknown =
                    new OutcomeUnknown(self + " stepped down, but no successor was seen in time");
            SortedMap<GroupId, RaftException> kept = new TreeMap<>();
            for (GroupHandle group : led) {
                boolean leads = group.view().roleView().role() == Role.LEADER;
                kept.put(group.group(), leads ? stays : unknown);
                moved.remove(group.group());
            }
            return new LeaderBalance(moved, kept);
        }
    }
}
