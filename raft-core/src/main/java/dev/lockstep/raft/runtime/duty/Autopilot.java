package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.autopilot.AutopilotPolicy;
import dev.lockstep.raft.core.autopilot.MemberSample;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.PeerConnections;
import dev.lockstep.raft.spi.EventLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Samples a leader's members once per election timeout, and requests the changes that {@link
 * AutopilotPolicy} chooses. Sampling sends no message and wakes no quiescent group: a connection
 * stands in for the responses of a member that agreed to quiesce. It has a timer of its own,
 * because a deadline returned from {@link #run} would cost every quiescent group a turn per sample.
 */
final class Autopilot implements Duty {
    private static final Logger LOG = Loggers.of(Autopilot.class);

    /** A non-member announces itself once per interval, and some announcements may be lost. */
    private static final int ANNOUNCEMENT_INTERVALS = 3;

    /** The deadline of a change. It is short so that an outdated decision is not retried. */
    private static final int CHANGE_INTERVALS = 3;

    /** Longer than the one election timeout that a member reports for work of unknown length. */
    private static final int HUNG_INTERVALS = 2;

    /**
     * An aligned interval lasts at most 1.5 intervals, so a longer one means that this host paused.
     */
    private static final int PAUSE_INTERVALS = 2;

    private final Leadership leader;
    private final StatusPublisher publisher;
    private final CoreStatus core;
    private final GroupContext context;
    private final AutopilotPolicy policy;
    private long intervalNanos;

    /** Ends the current interval. Null until the leader is established, and after its term. */
    private EventLoop.@Nullable Cancellation timer;

    private long sampledNanos;
    private long sampledCommit;
    private List<ReplicaId> sampledQuiescent = List.of();
    private List<PeerProgress> sampledStalled = List.of();

    Autopilot(Leadership leader, AutopilotPolicy policy, StatusPublisher publisher) {
        this.leader = leader;
        this.context = leader.context();
        this.core = leader.core();
        this.policy = policy;
        this.publisher = publisher;
    }

    @Override
    public long run(long now) {
        if (core.ownStanding() == Standing.DIFFERS) { // it must not replace the host that is right
            if (timer != null) {
                stop();
            }
        } else if (timer == null && core.termAt(core.appliedIndex()) == core.term()) {
            startInterval(now);
        }
        return NEVER;
    }

    @Override
    public void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        policy.leadershipLost();
    }

    /** Intervals end at multiples of their length, so that all groups wake the loop together. */
    private void startInterval(long now) {
        if (intervalNanos != leader.options().electionTimeout().toNanos()) {
            intervalNanos = leader.options().electionTimeout().toNanos();
            policy.changeInterval(leader.options().electionTimeout());
        }
        sampledNanos = now;
        sampledCommit = core.commitIndex();
        long end = (Math.floorDiv(now + intervalNanos / 2, intervalNanos) + 1) * intervalNanos;
        timer = context.coreLoop().at(end, this::endInterval);
    }

    private void endInterval() {
        Configuration configuration = context.view().configuration();
        // An expired timer can still run after it was cancelled.
        if (timer == null || core.role() != Role.LEADER || configuration == null) {
            return;
        }
        long now = context.clock().nanoTime();
        List<PeerProgress> peers = core.peers(now);
        List<MemberSample> samples = peers.stream().map(peer -> sample(peer, now)).toList();
        boolean paused = now - sampledNanos > PAUSE_INTERVALS * intervalNanos;
        sampledQuiescent =
                peers.stream().map(PeerProgress::replica).filter(this::isQuiescent).toList();
        sampledStalled = peers.stream().filter(this::isStalled).toList();
        startInterval(now);
        policy.observe(configuration.membership(), samples, paused, publisher::reachabilityChanged);
        peers.forEach(peer -> context.coreLoop().hostLog().warnIfOverdue(peer.replica().node()));
        MembershipChange change = core.isTransferring() ? null : policy.nextChange(configuration);
        if (change != null) {
            request(change, now + CHANGE_INTERVALS * intervalNanos);
        }
    }

    private MemberSample sample(PeerProgress peer, long now) {
        ReplicaId member = peer.replica();
        PeerConnections hosts = context.coreLoop().peers();
        boolean connected = hosts.states().getOrDefault(member.node(), true);
        boolean reconnected = hosts.hasConnectedSince(member.node(), sampledNanos);
        boolean quiescent = isQuiescent(member) || sampledQuiescent.contains(member);
        boolean responded =
                (peer.silentNanos() <= now - sampledNanos && !isHung(peer))
                        || (quiescent && (connected || reconnected));
        boolean current =
                peer.match() >= sampledCommit
                        && core.promotionWaits().get(member.node()) != PromotionWait.DIFFERS
                        && peer.stalledMillis() < leader.options().electionTimeout().toMillis();
        return new MemberSample(
                member,
                responded,
                responded && connected && !reconnected && current,
                core.nonMemberOn(member.node(), now - ANNOUNCEMENT_INTERVALS * intervalNanos));
    }

    /**
     * A member whose disk hangs still responds to heartbeats, but adds nothing to a quorum. One
     * that is only slow acknowledges an entry now and then.
     */
    private boolean isHung(PeerProgress peer) {
        return isStalled(peer)
                && sampledStalled.stream()
                        .anyMatch(
                                before ->
                                        before.replica().equals(peer.replica())
                                                && before.match() == peer.match());
    }

    private boolean isStalled(PeerProgress peer) {
        return peer.lagEntries() > 0
                && peer.stalledMillis()
                        >= HUNG_INTERVALS * leader.options().electionTimeout().toMillis();
    }

    private boolean isQuiescent(ReplicaId member) {
        return core.isQuiescent() && !core.isQuiescentWithout(member.node());
    }

    private void request(MembershipChange change, long untilNanos) {
        context.log().warn(LOG, "{}: autopilot requests {}", context.group(), change.steps());
        Waiter<Configuration> waiter = new Waiter<>(Runnable::run);
        CompletableFuture<?> unused =
                waiter.future().whenComplete((made, cause) -> logOutcome(change, cause));
        leader.changeMembers(change, untilNanos, waiter);
    }

    private void logOutcome(MembershipChange change, @Nullable Throwable cause) {
        if (cause == null) {
            context.log().info(LOG, "{}: autopilot completed {}", context.group(), change.steps());
        } else {
            context.log()
                    .warn(
                            LOG,
                            "{}: autopilot could not confirm {} and retries if it is still needed: {}",
                            context.group(),
                            change.steps(),
                            cause.getMessage());
        }
    }
}
