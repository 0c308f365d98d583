package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.PeerProgress;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupReport;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.RaftListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes one group's steps, one at a time, while the local replica leads. Confined to the loop. */
final class Mover {
    private static final Logger LOG = LoggerFactory.getLogger(Mover.class);

    /** Bounds the wait before leadership is offered again to a host that keeps losing it. */
    private static final int MAX_BACKOFF_TIMEOUTS = 64;

    /** Keeps a host's reports of thousands of shards within one command. */
    private static final int MAX_DETAIL_CHARS = 300;

    private final RaftGroup group;
    private final ControlLoop loop;

    /** The term, configuration index and layout version to which the outcome refers. */
    private List<Long> subject = List.of();

    private MoveRules.@Nullable Step outcome;
    private boolean busy;
    private boolean transferFailed;
    private int refusals;
    private long retryNanos;
    private long offeredNanos;
    private long backoffNanos;
    private boolean hasProbed;
    private long seenEvents;

    /** The latest term in which this replica has led and committed an entry. */
    private volatile long establishedTerm;

    /** Runs on a core loop. */
    private final class Events implements RaftListener {
        @Override
        public void roleChanged(GroupId id, Role role, long term, @Nullable NodeId leader) {
            loop.changed();
        }

        @Override
        public void leadershipTaken(GroupId id, long term) {
            establishedTerm = term;
            loop.changed();
        }

        @Override
        public void configurationChanged(GroupId id, Configuration configuration) {
            loop.changed();
        }
    }

    Mover(RaftGroup group, ControlLoop loop) {
        this.group = group;
        this.loop = loop;
        retryNanos = loop.nowNanos();
        offeredNanos = retryNanos;
        group.addListener(new Events());
    }

    /** Returns the configuration if this replica leads and no change is in progress. */
    static @Nullable Configuration stable(GroupStatus status) {
        Configuration now = status.configuration();
        return status.role() == Role.LEADER
                        && now != null
                        && now.committed()
                        && !now.membership().isJoint()
                ? now
                : null;
    }

    /**
     * Starts the next step, unless one is running.
     *
     * @param confirmed whether a leader has already found this configuration to meet the goal
     * @return {@code Done} or {@code Wait}, or null while the state is being examined
     */
    MoveRules.@Nullable Step advance(
            long term,
            Configuration committed,
            MoveRules.Goal goal,
            HostView hosts,
            boolean confirmed) {
        List<Long> now = List.of(term, committed.index(), goal.layout().version());
        if (!now.equals(subject)) {
            subject = now;
            outcome = confirmed ? new MoveRules.Done() : null;
            transferFailed = false;
            hasProbed = false;
            refusals = 0;
            retryNanos = loop.nowNanos();
        }
        if (outcome instanceof MoveRules.Done
                && !MoveRules.matches(committed.membership(), goal, hosts)) {
            outcome = null;
        }
        if (outcome instanceof MoveRules.Done) {
            offerLeadership(goal, hosts);
        } else if (!busy && loop.nowNanos() - retryNanos >= 0) {
            seenEvents = loop.events();
            run(
                    group.report(),
                    report -> {
                        if (now.equals(subject)
                                && report.status().term() == term
                                && committed.equals(stable(report.status()))) {
                            MoveRules.Step step =
                                    new MoveRules(
                                                    loop.self(),
                                                    committed,
                                                    report.peers(),
                                                    group.promotionWaits(),
                                                    goal,
                                                    hosts,
                                                    loop.timeoutNanos())
                                            .next(!transferFailed);
                            // An earlier change would be refused, and retried a heartbeat later.
                            if (establishedTerm == term || !(step instanceof MoveRules.Change)) {
                                take(cannotSend(step, report, goal, hosts) ? unsent() : step);
                            }
                        }
                    },
                    cause -> {});
        }
        if (!(outcome instanceof MoveRules.Done)
                && !(outcome instanceof MoveRules.Wait wait && wait.reason().isBlocked())) {
            loop.soon();
        }
        return outcome;
    }

    /**
     * A failure to write a copy matters only while a member waits for one, and none is arriving.
     */
    private boolean cannotSend(
            MoveRules.Step step, GroupReport report, MoveRules.Goal goal, HostView hosts) {
        return step instanceof MoveRules.Wait wait
                && wait.reason() == ShardStatus.Reason.COPYING
                && loop.managed().copyFailure(group.id().name()).isPresent()
                && report.snapshotTransfers().isEmpty()
                && report.peers().stream()
                        .filter(peer -> peer.stage() == PeerProgress.Stage.SNAPSHOT)
                        .map(peer -> hosts.of(peer.replica().node()))
                        .anyMatch(theirs -> theirs != null && !theirs.isDownloading(goal.shard()));
    }

    private MoveRules.Wait unsent() {
        return new MoveRules.Wait(
                ShardStatus.Reason.REFUSED,
                "its leader " + loop.self() + " cannot write a copy; check its free disk space",
                false);
    }

    private void take(MoveRules.Step step) {
        if (step instanceof MoveRules.Change change) {
            LOG.info("{}: requesting {}", group.id(), change.change().steps());
            if (!(outcome instanceof MoveRules.Wait wait
                    && wait.reason() == ShardStatus.Reason.REFUSED)) {
                waits(ShardStatus.Reason.COPYING, "its members are being changed");
            }
            run(
                    loop.managed().changeMembers(group.id().name(), change.change()),
                    made -> loop.wake(),
                    this::refused);
        } else if (step instanceof MoveRules.Transfer transfer) {
            waits(ShardStatus.Reason.COPYING, "its leader is handing over");
            run(group.transferLeadership(transfer.to()), to -> {}, cause -> transferFailed = true);
        } else {
            outcome = step;
            if (step instanceof MoveRules.Wait wait && wait.probes()) {
                run(group.awaitReady(), applied -> probed(), cause -> {});
            } else if (step instanceof MoveRules.Done) {
                loop.wake();
            }
        }
    }

    /** Only the first probe starts a round, because a member can stay silent. */
    private void probed() {
        if (!hasProbed) {
            hasProbed = true;
            loop.wake();
        }
    }

    private void refused(Throwable cause) {
        if (group.promotionWaits().containsValue(PromotionWait.COMPARING)) {
            retryNanos = loop.nowNanos() + loop.timeoutNanos();
            return; // the comparison began after the request, and has outlasted it
        }
        String message = String.valueOf(cause.getMessage());
        LOG.info("{}: the change will be retried if it is still needed: {}", group.id(), message);
        waits(
                ShardStatus.Reason.REFUSED,
                message.substring(0, Math.min(message.length(), MAX_DETAIL_CHARS)));
        retryNanos = loop.nowNanos() + loop.timeoutNanos();
    }

    private void waits(ShardStatus.Reason reason, String detail) {
        outcome = new MoveRules.Wait(reason, detail, false);
    }

    private void offerLeadership(MoveRules.Goal goal, HostView hosts) {
        NodeId preferred = goal.leader();
        long sinceNanos = loop.nowNanos() - offeredNanos;
        if (preferred == null || preferred.equals(loop.self())) {
            return;
        }
        if (!hosts.isAdmitted(preferred, goal.layout())) {
            refusals = 0;
        } else if (!busy && sinceNanos >= backoffNanos) {
            run(
                    loop.managed().offerLeadership(group.id().name(), preferred),
                    leader -> backOff(sinceNanos),
                    cause -> notTaken(cause, sinceNanos));
        }
    }

    /**
     * A quiescent leader refuses for as long as its last news of the target is bad, so it is woken
     * after 2, 4, 8 and more refusals, up to a limit.
     */
    private void notTaken(Throwable cause, long sinceNanos) {
        if (!(cause instanceof NotDone refusal && refusal.reason() == NotDone.Reason.REFUSED)) {
            backOff(sinceNanos);
        } else if (refusals < MAX_BACKOFF_TIMEOUTS) {
            refusals++;
            offeredNanos = loop.nowNanos();
            backoffNanos = Math.max(backoffNanos, loop.timeoutNanos() / 2);
            if (refusals > 1 && Integer.bitCount(refusals) == 1) {
                run(group.awaitReady(), applied -> {}, failure -> {});
            }
        }
    }

    /**
     * Delays the next transfer. A transfer pauses writes, so it must not repeat quickly if
     * something keeps undoing it.
     */
    private void backOff(long sinceNanos) {
        long maxNanos = MAX_BACKOFF_TIMEOUTS * loop.timeoutNanos();
        offeredNanos = loop.nowNanos();
        backoffNanos =
                sinceNanos > 2 * maxNanos || backoffNanos == 0
                        ? loop.timeoutNanos()
                        : Math.min(2 * backoffNanos, maxNanos);
    }

    private <T> void run(CompletableFuture<T> call, Consumer<T> done, Consumer<Throwable> failed) {
        busy = true;
        loop.then(call, this::ended, done, failed);
    }

    /** Makes up for the rounds that events have started while a call was running. */
    private void ended() {
        busy = false;
        if (loop.events() != seenEvents) {
            seenEvents = loop.events();
            loop.wake();
        }
    }
}
