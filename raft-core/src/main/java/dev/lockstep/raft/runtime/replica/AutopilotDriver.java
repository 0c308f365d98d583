package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.autopilot.AutopilotPolicy;
import dev.lockstep.raft.core.autopilot.AutopilotRules;
import dev.lockstep.raft.core.autopilot.MemberSample;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.RaftListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Samples a leader's members once per election timeout, and requests the changes that {@link
 * AutopilotPolicy} chooses. Sampling sends no message and wakes no quiescent group: a connection
 * stands in for the responses of a member that agreed to quiesce. Confined to the core loop.
 */
public final class AutopilotDriver implements RaftListener {
    private static final Logger LOG = Loggers.of(AutopilotDriver.class);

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

    private final CoreDriver driver;
    private final StatusPublisher publisher;
    private final RaftCore core;
    private final GroupHandle handle;
    private final AutopilotPolicy policy;
    private long intervalNanos;
    private EventLoop.Cancellation timer = () -> {};
    private long sampledNanos;
    private long sampledCommit;
    private List<ReplicaId> sampledQuiescent = List.of();
    private List<PeerProgress> sampledStalled = List.of();

    private AutopilotDriver(
            CoreDriver driver,
            GroupHandle handle,
            StatusPublisher publisher,
            AutopilotRules rules,
            Function<NodeId, @Nullable String> zones) {
        this.driver = driver;
        this.publisher = publisher;
        core = driver.core();
        this.handle = handle;
        policy = new AutopilotPolicy(core.self(), rules, driver.options().electionTimeout(), zones);
        intervalNanos = driver.options().electionTimeout().toNanos();
    }

    /**
     * Runs the autopilot for a group from when it is open until it stops. Thread-safe.
     *
     * @param zones returns a node's zone, or null if it is unknown
     * @param joinAsLearner run if the replica is a listed standby that has never held an entry
     */
    public static void attach(
            GroupHandle group,
            AutopilotRules rules,
            Function<NodeId, @Nullable String> zones,
            Runnable joinAsLearner) {
        group.lifecycle()
                .submit(
                        false,
                        open -> {
                            new AutopilotDriver(
                                            open.driver(), group, open.publisher(), rules, zones)
                                    .listen();
                            ReplicaId self = open.core().self();
                            if (rules.standbys().contains(self.node())
                                    && !self.isWitness()
                                    && open.core().lastIndex() == 0) {
                                joinAsLearner.run();
                            }
                        },
                        notOpened -> LOG.debug("No autopilot for {}", group.group(), notOpened));
    }

    private void listen() {
        Configuration known = handle.view().configuration();
        if (known != null) {
            policy.configurationChanged(known);
        }
        GroupLifecycle lifecycle = handle.lifecycle();
        lifecycle.listeners().add(this);
        CompletableFuture<?> unused =
                lifecycle
                        .stopped()
                        .whenComplete((done, cause) -> lifecycle.listeners().remove(this));
    }

    @Override
    public void configurationChanged(GroupId group, Configuration configuration) {
        policy.configurationChanged(configuration);
    }

    @Override
    public void leadershipTaken(GroupId group, long term) {
        sampledQuiescent = List.of();
        sampledStalled = List.of();
        startInterval(term, handle.context().clock().nanoTime());
    }

    @Override
    public void leadershipLost(GroupId group, long term) {
        timer.cancel();
        policy.leadershipLost();
    }

    /** Intervals end at multiples of their length, so that all groups wake the loop together. */
    private void startInterval(long term, long now) {
        if (intervalNanos != driver.options().electionTimeout().toNanos()) {
            intervalNanos = driver.options().electionTimeout().toNanos();
            policy.changeInterval(driver.options().electionTimeout());
        }
        sampledNanos = now;
        sampledCommit = core.commitIndex();
        long end = (Math.floorDiv(now + intervalNanos / 2, intervalNanos) + 1) * intervalNanos;
        timer = handle.context().coreLoop().at(end, () -> endInterval(term));
    }

    private void endInterval(long term) {
        Configuration configuration = handle.view().configuration();
        if (driver.isStopped()
                || core.role() != Role.LEADER
                || core.term() != term
                || configuration == null) {
            return;
        }
        long now = handle.context().clock().nanoTime();
        List<PeerProgress> peers = core.peers(now);
        List<MemberSample> samples = peers.stream().map(peer -> sample(peer, now)).toList();
        boolean paused = now - sampledNanos > PAUSE_INTERVALS * intervalNanos;
        sampledQuiescent =
                peers.stream().map(PeerProgress::replica).filter(this::isQuiescent).toList();
        sampledStalled = peers.stream().filter(this::isStalled).toList();
        startInterval(term, now);
        policy.observe(configuration.membership(), samples, paused, publisher::reachabilityChanged);
        MembershipChange change = core.isTransferring() ? null : policy.nextChange(configuration);
        if (change != null) {
            request(change, now + CHANGE_INTERVALS * intervalNanos);
        }
    }

    private MemberSample sample(PeerProgress peer, long now) {
        ReplicaId member = peer.replica();
        PeerConnections hosts = handle.context().coreLoop().peers();
        boolean connected = hosts.states().getOrDefault(member.node(), true);
        boolean reconnected = hosts.hasConnectedSince(member.node(), sampledNanos);
        boolean quiescent = isQuiescent(member) || sampledQuiescent.contains(member);
        boolean responded =
                (peer.silentNanos() <= now - sampledNanos && !isHung(peer))
                        || (quiescent && (connected || reconnected));
        boolean current =
                peer.match() >= sampledCommit
                        && peer.stalledMillis() < driver.options().electionTimeout().toMillis();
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
                        >= HUNG_INTERVALS * driver.options().electionTimeout().toMillis();
    }

    private boolean isQuiescent(ReplicaId member) {
        return core.isQuiescent() && !core.isQuiescentWithout(member.node());
    }

    private void request(MembershipChange change, long untilNanos) {
        handle.context()
                .log()
                .warn(LOG, "{}: autopilot requests {}", handle.group(), change.steps());
        Waiter<Configuration> waiter = new Waiter<>(Runnable::run);
        CompletableFuture<?> unused =
                waiter.future().whenComplete((made, cause) -> logOutcome(change, cause));
        handle.lifecycle()
                .submit(
                        false,
                        open -> open.admin().change(change, untilNanos, waiter),
                        waiter::fail);
    }

    private void logOutcome(MembershipChange change, @Nullable Throwable cause) {
        if (cause == null) {
            handle.context()
                    .log()
                    .info(LOG, "{}: autopilot completed {}", handle.group(), change.steps());
        } else {
            handle.context()
                    .log()
                    .warn(
                            LOG,
                            "{}: autopilot could not confirm {} and retries if it is still needed: {}",
                            handle.group(),
                            change.steps(),
                            cause.getMessage());
        }
    }
}
