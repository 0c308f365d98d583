package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.divergence.Standing;
import dev.lockstep.raft.message.CheckState;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.ReplyFields;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.slf4j.Logger;

/**
 * Holds back the readiness of a replica that has just opened, until its state has been compared
 * with the others'. A rolling deploy of a release that computes another state thus stops at the
 * first host. The replica polls its leader, and stops waiting if no comparison is possible.
 * Confined to the core loop.
 */
final class OpeningComparison {
    private static final Logger LOG = Loggers.of(OpeningComparison.class);

    /** A leader that does not respond for this many election timeouts predates the request. */
    private static final int SILENT_TIMEOUTS = 3;

    /**
     * Bounds the wait, beyond this replica's own hash, for a voter that responds but never reports.
     */
    private static final int PENDING_TIMEOUTS = 60;

    private final CoreDriver driver;
    private final GroupContext context;
    private final ReplicaAdmin admin;
    private final Applier applier;
    private final long afterIndex;
    private final long id;

    /** The barriers that report readiness. */
    private final List<PendingRead<?>> barriers = new ArrayList<>();

    private boolean isOver;
    private boolean differs;
    private long pauseNanos;

    // Sums of the intervals between polls, so that a pause of this process does not count.
    private long silentNanos;
    private long pendingNanos;

    /** When to ask for another comparison, and how often that has been done. */
    private long retryNanos;

    private int retries;

    /** Starts the wait. Only comparisons after the index count, which this process has hashed. */
    OpeningComparison(
            CoreDriver driver,
            GroupContext context,
            ReplicaAdmin admin,
            Applier applier,
            long afterIndex) {
        this.driver = driver;
        this.context = context;
        this.admin = admin;
        this.applier = applier;
        this.afterIndex = afterIndex;
        this.id = context.nextId();
        applier.offersHash(offers -> context.turn().post(offers ? this::start : this::end));
    }

    boolean isOver() {
        return isOver;
    }

    /**
     * Takes the barriers that report readiness from reads that could run now, and returns the rest.
     */
    List<PendingRead<?>> hold(List<PendingRead<?>> reads) {
        barriers.removeIf(PendingRead::endIfAbandoned);
        reads.stream().filter(PendingRead::reportsReadiness).forEach(barriers::add);
        return reads.stream().filter(read -> !read.reportsReadiness()).toList();
    }

    private void start() {
        long now = driver.nowNanos();
        retryNanos = now + backoffNanos(now);
        poll();
    }

    private void poll() {
        long now = driver.nowNanos();
        StateHashing hashing = applier.hashing();
        if (isOver || context.isClosing() || driver.isStopped()) {
            return;
        }
        pendingNanos += pauseNanos;
        if (differs || (hashing != null && hashing.isRunning())) {
            pendingNanos = 0;
            retryNanos = Math.max(retryNanos, now + timeoutNanos());
        }
        ReplicaId leader = driver.announced().leader();
        silentNanos = leader == null || differs ? 0 : silentNanos + pauseNanos;
        if (pendingNanos > PENDING_TIMEOUTS * timeoutNanos()) {
            context.log()
                    .warn(
                            LOG,
                            "{}: this replica is ready although its state could not be compared, because"
                                    + " another voter has not reported its hash",
                            context.group());
            end();
            return;
        }
        if (silentNanos > SILENT_TIMEOUTS * timeoutNanos()
                || (hashing != null && hashing.hasFailed())) {
            end();
            return;
        }
        context.view()
                .comparisonWait(
                        differs
                                ? "has a state that differs from the other replicas'; roll this host back, or reset this replica with 'lockstep reset NODE --group GROUP'. A release that only computes stateHash differently must raise stateHashVersion, or be deployed with compare-state-on-open=false"
                                : "waits for its state to be compared with the other replicas'");
        pauseNanos =
                Math.min(
                        timeoutNanos(),
                        Math.max(
                                2 * pauseNanos,
                                driver.options().heartbeatInterval().toNanos() / 4));
        EventLoop.Cancellation unused =
                context.afterUnlessStopped(pauseNanos, () -> context.turn().post(this::poll));
        if (leader != null) {
            ask(leader, now);
        }
    }

    private void ask(ReplicaId leader, long now) {
        boolean retry = now >= retryNanos;
        if (retry) {
            retries++;
            retryNanos = now + backoffNanos(now);
        }
        CheckState request = new CheckState(id, afterIndex, retry);
        if (driver.announced().leads()) {
            onStanding(admin.checkState(leader, request));
        } else {
            boolean unused = admin.sendSoon(leader, request);
        }
    }

    /** Random, because the hashes of many groups displace each other when they start together. */
    private long backoffNanos(long now) {
        long nanos = timeoutNanos() << Math.min(retries, 4);
        return nanos + new SplittableRandom(id ^ now).nextLong(nanos);
    }

    /** Handles the reply and returns true if it is for this wait. */
    boolean replied(ProposalReply reply) {
        if (reply.id() != id) {
            return false;
        }
        boolean isAnswer = reply.outcome() == ProposalReply.Outcome.DONE;
        onStanding(isAnswer ? ReplyFields.standing(reply) : Standing.PENDING);
        return true;
    }

    private void onStanding(Standing standing) {
        silentNanos = 0;
        differs |= standing == Standing.DIFFERS;
        context.view().failedComparison(differs);
        if (standing == Standing.CLEARED) {
            end();
        }
    }

    private void end() {
        if (!isOver && !driver.isStopped() && !context.isClosing()) {
            isOver = true;
            context.view().comparisonWait(null);
            applier.query(List.copyOf(barriers));
            barriers.clear();
        }
    }

    /** Fails the barriers, because the replica has halted or is closing. */
    void fail(NotDone why) {
        barriers.forEach(barrier -> barrier.fail(why));
        barriers.clear();
    }

    private long timeoutNanos() {
        return driver.options().electionTimeout().toNanos();
    }
}
