package dev.lockstep.raft.runtime.admin;

import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.loop.CoreScheduler;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.monitor.RemovalStatus;
import dev.lockstep.raft.runtime.peer.PeerRequest;
import dev.lockstep.raft.runtime.peer.PeerRequestFormat;
import dev.lockstep.raft.runtime.peer.PendingRequests;
import dev.lockstep.raft.runtime.peer.RemovalNotice;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.spi.EventLoop;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a replica without a leader has been removed, and responds to replicas that ask
 * the same. Confined to the core loop.
 *
 * <p>Applications delete a replica on this result, so only positive evidence counts: a {@link
 * RemovalNotice} of the same history, whose sender obtained a read index after the question, and
 * whose commit covers the whole local log. Silence and hosts without the group prove nothing. The
 * core is not told, so the replica votes as before, and can be added again.
 *
 * <p>A notice is also ignored if the replica has heard a leader since it asked.
 *
 * <p>A replica first asks after two election timeouts without a leader, and then at intervals that
 * double up to eight. {@code MovedReplicaTest} asserts the effect.
 */
public final class RemovalCheck {
    /** The election timeouts before the first question, which let an ordinary election finish. */
    private static final int FIRST_WAIT = 2;

    private static final int LONGEST_WAIT = 8;

    private final CoreScheduler loop;
    private final AdminOwner replica;
    private final GroupView view;
    final RemovalStatus status;

    /** A former member may have compacted every configuration that names it. */
    private final boolean openedWithEntries;

    /** The configuration in the local log. */
    private @Nullable Configuration own;

    /** The configuration of an accepted notice, which is reported instead. */
    private @Nullable Configuration noticed;

    /** Null unless the replica is asking. */
    private EventLoop.@Nullable Cancellation timer;

    /** Increases when the replica stops asking, which outdates its questions. */
    private int round;

    private boolean lacksLeader;
    private boolean stopped;

    RemovalCheck(CoreScheduler loop, AdminOwner replica, GroupView view, RemovalStatus status) {
        this.loop = loop;
        this.replica = replica;
        this.view = view;
        this.status = status;
        this.openedWithEntries = replica.core().last().index() > 0;
        status.setWasMember(false); // the status outlives a reset
        status.setConfirmed(false);
    }

    void leaderChanged(Role role, @Nullable ReplicaId leader) {
        lacksLeader = leader == null && role != Role.FOUNDING;
        if (leader != null && noticed != null && own != null) { // it may have been added again
            withdrawNotice();
            report(own);
        }
        update();
    }

    void configurationChanged(Configuration now) {
        if (!now.equals(noticed)) {
            own = now;
            withdrawNotice();
            if (now.membership().contains(replica.core().self())) {
                status.setWasMember(true);
            }
            update();
        }
    }

    /** Stops for good. A replica that closes reports the loss of its leader only afterwards. */
    void stop() {
        stopped = true;
        update();
    }

    private void withdrawNotice() {
        noticed = null;
        status.setConfirmed(false);
    }

    private void report(Configuration configuration) {
        if (!configuration.equals(view.configuration())) {
            replica.report(configuration);
        }
    }

    private void update() {
        boolean mayHaveLeft = noticed == null && (status.wasMember() || openedWithEntries);
        boolean asks = !stopped && lacksLeader && mayHaveLeft;
        if (asks && timer == null) {
            askAfter(FIRST_WAIT);
        } else if (!asks && timer != null) {
            timer.cancel();
            timer = null;
            round++;
        }
    }

    private void askAfter(int timeouts) {
        int asked = round;
        long waitNanos = timeouts * replica.options().electionTimeout().toNanos();
        Runnable task =
                () -> {
                    if (asked == round) { // an expired timer cannot be cancelled
                        ask(notice -> onNotice(asked, notice));
                        askAfter(Math.min(2 * timeouts, LONGEST_WAIT));
                    }
                };
        timer = loop.at(loop.clock().nanoTime() + waitNanos, task);
    }

    /** Asks every host, because the group may have left all the members that this replica knows. */
    void ask(Consumer<RemovalNotice> onNotice) {
        Set<NodeId> nodes = new TreeSet<>(replica.connections().keySet());
        if (own != null) {
            own.membership().replicas().forEach(member -> nodes.add(member.node()));
        }
        nodes.remove(replica.core().self().node());
        PeerRequest.Removal request = PeerRequestFormat.removal(replica.nextId());
        PendingRequests pending = replica.pending();
        pending.expect(
                request,
                (from, notice) -> {
                    if (notice != null
                            && notice.supersedes(view.history(), replica.core().last())) {
                        onNotice.accept(notice);
                    }
                });
        long limitNanos = replica.options().proposalTimeout().toNanos();
        loop.after(limitNanos, () -> pending.forget(request.id()));
        nodes.forEach(node -> replica.sendSoon(Outbox.anyOn(node), request.toMessage()));
    }

    private void onNotice(int asked, RemovalNotice notice) {
        if (asked == round && provesRemoval(notice)) {
            noticed = notice.configuration();
            report(notice.configuration());
            status.setConfirmed(true);
            update();
        }
    }

    private boolean provesRemoval(RemovalNotice notice) {
        Membership members = notice.configuration().membership();
        ReplicaId self = replica.core().self();
        // A replica that was never seen as a member may be waiting to replace the one on its node.
        return status.wasMember() ? !members.contains(self) : members.on(self.node()) == null;
    }

    /** Responds with a notice if the sender is not a member, and otherwise not at all. */
    public void onQuestion(ReplicaId from, ReplyCompletion reply) {
        if (view.roleView().leader() != null && excluding(from) != null) {
            // The delay lets a follower receive the entries up to the read index.
            long delayNanos = replica.options().heartbeatInterval().toNanos();
            replica.readIndex(index -> loop.after(delayNanos, () -> respond(from, index, reply)));
        }
    }

    private void respond(ReplicaId to, long readIndex, ReplyCompletion reply) {
        Configuration current = excluding(to);
        UUID history = view.history();
        long commit = view.commitIndex();
        long term = replica.core().termAt(commit);
        if (current != null && history != null && commit >= readIndex && term > 0) {
            LogPosition last = new LogPosition(term, commit);
            reply.done(commit, new RemovalNotice(history, last, current).encode());
        }
    }

    /** Returns the latest local configuration if it is committed and lacks the replica. */
    private @Nullable Configuration excluding(ReplicaId other) {
        return own != null && own.committed() && !own.membership().contains(other) ? own : null;
    }
}
