package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.CheckState;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.StateHash;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.monitor.ComparisonStatus;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.ReplyFields;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Determines the {@link Standing} of a replica that has opened, by polling its leader, and holds
 * back its readiness meanwhile. A rolling deploy of a release that computes another state thus
 * stops at the first host.
 *
 * <p>It ends only when the replica is cleared. Until then it asks again whenever the answer may
 * have changed, so a replica that could not be compared is compared later. It resumes if the leader
 * finds a difference without a majority. A difference is recorded on disk, and the absence of the
 * other replicas never ends it. Confined to the core loop.
 *
 * <p>If a busy replica misses the urgent comparison, this one asks for another after a random pause
 * that doubles.
 *
 * <p>Until it has a result, the replica reports priority 0, so that neither priority nor balancing
 * chooses it. One that differs reports a stall of a reserved length, which leaders of earlier
 * versions avoid too.
 */
final class OpeningComparison {
    private static final Logger LOG = Loggers.of(OpeningComparison.class);

    /** A leader that does not respond for this many election timeouts predates the request. */
    private static final int SILENT_TIMEOUTS = 3;

    /**
     * Bounds the wait, beyond this replica's own hash, for a voter that responds but never reports.
     */
    private static final int PENDING_TIMEOUTS = 60;

    private static final String NO_PEER =
            "no other full voter runs, or the others have no hash or another kind, or they"
                    + " differ among themselves";

    private static final String THROWS = "its hash has thrown an exception";

    private final CoreDriver driver;
    private final RaftCore core;
    private final GroupContext context;
    private final ReplicaAdmin admin;
    private final Applier applier;
    private final long afterIndex;
    private final long id;

    /** The barriers that report readiness. */
    private final List<PendingRead<?>> barriers = new ArrayList<>();

    /** Null until the state machine has offered a hash. */
    private EventLoop.@Nullable Cancellation nextPoll;

    /** Whether the last question has no final answer, so that the pauses stay short. */
    private boolean isWaiting = true;

    /** Whether the replica is cleared, and has no reason to ask again. */
    private boolean isOver;

    /** The scheme of the latest hash after the index. */
    private OptionalLong scheme = OptionalLong.empty();

    private long pauseNanos;

    // Sums of the intervals between polls, so that a pause of this process does not count.
    private long silentNanos;
    private long pendingNanos;

    /** When to ask for another comparison, and how often that has been done. */
    private long retryNanos;

    private int retries;

    /** Only comparisons after the index count, which this process has hashed. */
    OpeningComparison(
            CoreDriver driver,
            GroupContext context,
            ReplicaAdmin admin,
            Applier applier,
            long afterIndex) {
        this.driver = driver;
        this.core = driver.core();
        this.context = context;
        this.admin = admin;
        this.applier = applier;
        this.afterIndex = afterIndex;
        this.id = context.nextId();
    }

    /** Starts the comparison, and returns false if the replica needs none. */
    boolean start() {
        if (!driver.options().compareStateOnOpen() || driver.options().compareStateEvery() == 0) {
            settle(ComparisonStatus.skipped("an option turns the comparison off"));
            return false;
        }
        if (!core.hasCommands() && core.ownStanding() == Standing.PENDING) {
            settle(ComparisonStatus.CLEARED);
        }
        applier.offersHash(offer -> context.turn().post(() -> onOffer(offer)));
        return !isOver;
    }

    /**
     * Takes the barriers that report readiness from reads that could run now, and returns the rest.
     */
    List<PendingRead<?>> hold(List<PendingRead<?>> reads) {
        if (core.ownStanding().compareTo(Standing.UNCOMPARED) >= 0) {
            return reads;
        }
        barriers.removeIf(PendingRead::endIfAbandoned);
        reads.stream().filter(PendingRead::reportsReadiness).forEach(barriers::add);
        return reads.stream().filter(read -> !read.reportsReadiness()).toList();
    }

    private void onOffer(Applier.HashOffer offer) {
        if (offer == Applier.HashOffer.NONE) {
            if (core.ownStanding() != Standing.DIFFERS) { // dropping the hash repairs nothing
                settle(
                        ComparisonStatus.skipped(
                                "the state machine has no stateHash or stateHasher, or its store keeps no row hash"));
            }
        } else if (offer == Applier.HashOffer.THROWS) {
            notCompared(THROWS);
        } else {
            if (core.ownStanding() == Standing.PENDING && !driver.isStopped()) {
                context.view().comparison(ComparisonStatus.PENDING);
            }
            long now = driver.nowNanos();
            retryNanos = now + backoffNanos(now);
            poll();
        }
    }

    void hashed(StateHash hash) {
        scheme = hash.index() > afterIndex ? OptionalLong.of(hash.scheme()) : scheme;
        if (isWaiting && nextPoll != null && hash.index() > afterIndex) {
            // The pause has grown while no answer was possible. The poll stays as it is, because
            // it measures the wait.
            EventLoop.Cancellation unused =
                    context.afterUnlessStopped(
                            shortestPauseNanos(), () -> context.turn().post(this::askIfWaiting));
        }
        askAgain();
    }

    private void askIfWaiting() {
        ReplicaId leader = driver.announced().leader();
        if (isWaiting && leader != null && !context.isClosing() && !driver.isStopped()) {
            ask(leader, driver.nowNanos());
        }
    }

    /** Asks again soon, because a comparison has run, or the leader or its peers have changed. */
    void askAgain() {
        if (nextPoll != null && !isWaiting && !isOver) {
            pauseNanos = 0;
            schedulePoll();
        }
    }

    /** Asks again even if cleared: a release's effect may show only with a later command. */
    void resume() {
        if (nextPoll != null && !isWaiting) {
            isOver = false;
            pauseNanos = 0;
            context.turn().post(this::poll);
        }
    }

    private void poll() {
        long now = driver.nowNanos();
        if (isOver || context.isClosing() || driver.isStopped()) {
            return;
        }
        ReplicaId leader = driver.announced().leader();
        if (isWaiting) {
            checkPatience(leader != null, now);
        }
        schedulePoll();
        if (leader != null) {
            ask(leader, now);
        }
    }

    private void checkPatience(boolean hasLeader, long now) {
        StateHashing hashing = applier.hashing();
        pendingNanos += pauseNanos;
        silentNanos = hasLeader ? silentNanos + pauseNanos : 0;
        if (hashing != null && hashing.isRunning()) {
            pendingNanos = 0;
            retryNanos = Math.max(retryNanos, now + timeoutNanos());
        }
        if (pendingNanos > PENDING_TIMEOUTS * timeoutNanos()) {
            notCompared("another voter has not reported its hash");
        } else if (silentNanos > SILENT_TIMEOUTS * timeoutNanos()) {
            notCompared("the leader does not respond, and may run Lockstep 0.4 or earlier");
        } else if (hashing != null && hashing.hasFailed()) {
            notCompared(THROWS);
        }
    }

    /** After a final answer the pause doubles without limit, so that an idle group stays idle. */
    private void schedulePoll() {
        if (nextPoll != null) {
            nextPoll.cancel();
        }
        long doubled = Math.max(2 * pauseNanos, shortestPauseNanos());
        pauseNanos = isWaiting ? Math.min(timeoutNanos(), doubled) : doubled;
        nextPoll = context.afterUnlessStopped(pauseNanos, () -> context.turn().post(this::poll));
    }

    private void ask(ReplicaId leader, long now) {
        boolean retry = isWaiting && now >= retryNanos;
        if (retry) {
            retries++;
            retryNanos = now + backoffNanos(now);
        }
        CheckState request = new CheckState(id, afterIndex, retry, true);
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
    boolean replied(ReplicaId from, ProposalReply reply) {
        if (reply.id() != id) {
            return false;
        }
        // A former leader may have decided a tie the other way.
        if (reply.outcome() != ProposalReply.Outcome.DONE
                || !from.equals(driver.announced().leader())) {
            silentNanos = 0;
        } else if (ReplyFields.isUnspecific(reply)) {
            onUnspecificAnswer();
        } else {
            onStanding(ReplyFields.standing(reply));
        }
        return true;
    }

    /**
     * A leader of 0.5 says that the state agrees or cannot be compared. That disproves a difference
     * only if this replica has hashed its state in the way that showed it.
     */
    private void onUnspecificAnswer() {
        silentNanos = 0;
        ComparisonStatus known = context.view().comparison();
        if (known.standing() == Standing.DIFFERS
                && !scheme.equals(OptionalLong.of(known.scheme()))) {
            isWaiting = false;
        } else if (scheme.equals(OptionalLong.of(0))) {
            settle(ComparisonStatus.CLEARED);
        } else {
            settle(
                    ComparisonStatus.uncompared(
                            "the leader runs Lockstep 0.5, which compares only replicas with the"
                                    + " same state types, and does not tell whether it has"));
        }
    }

    private void onStanding(Standing standing) {
        silentNanos = 0;
        switch (standing) {
            case PENDING -> awaitAnswer();
            case UNCOMPARED -> notCompared(NO_PEER);
            case DIFFERS -> settle(ComparisonStatus.differs(scheme.orElse(0)));
            case CLEARED -> settle(ComparisonStatus.CLEARED);
        }
    }

    private void awaitAnswer() {
        StateHashing hashing = applier.hashing();
        boolean isFutile =
                pendingNanos > PENDING_TIMEOUTS * timeoutNanos()
                        || (hashing != null && hashing.hasFailed());
        if (!isWaiting && !isOver && !isFutile) {
            isWaiting = true;
            long now = driver.nowNanos();
            retryNanos = now + backoffNanos(now);
            pauseNanos = 0;
            schedulePoll();
        }
    }

    private void notCompared(String cause) {
        isWaiting = false;
        if (core.ownStanding() != Standing.DIFFERS) {
            settle(ComparisonStatus.uncompared(cause));
        }
    }

    private void settle(ComparisonStatus status) {
        Standing before = core.ownStanding();
        Standing now = status.standing();
        if (driver.isStopped() || context.isClosing()) {
            return;
        }
        isWaiting = false;
        boolean staysCleared = before == Standing.CLEARED && now == Standing.UNCOMPARED;
        isOver = now == Standing.CLEARED || staysCleared;
        if (isOver && nextPoll != null) {
            nextPoll.cancel();
        }
        if (staysCleared || (now == Standing.DIFFERS && before == now)) {
            return;
        }
        context.view().comparison(status);
        if (now == before) {
            return;
        }
        pendingNanos = now == Standing.DIFFERS ? 0 : pendingNanos;
        driver.step(new Event.StandingChanged(now, nextPoll == null ? 0 : afterIndex));
        if (now == Standing.DIFFERS || before == Standing.DIFFERS) {
            OptionalLong recorded =
                    now == Standing.DIFFERS
                            ? OptionalLong.of(status.scheme())
                            : OptionalLong.empty();
            context.coreLoop().faults().recordDifference(context.group(), recorded);
        }
        log(status, before);
        if (now != Standing.DIFFERS && !barriers.isEmpty()) {
            applier.query(List.copyOf(barriers));
            barriers.clear();
        }
    }

    private void log(ComparisonStatus status, Standing before) {
        if (status.standing() == Standing.DIFFERS) {
            context.log().error(LOG, "{}: this replica {}", context.group(), status.notReady());
        } else if (status.standing() == Standing.UNCOMPARED) {
            context.log()
                    .warn(
                            LOG,
                            "{}: this replica is ready although its state could not be compared: {}",
                            context.group(),
                            status.cause());
        } else if (before != Standing.PENDING) {
            context.log()
                    .info(
                            LOG,
                            "{}: the state of this replica is accepted: {}",
                            context.group(),
                            status.cause() == null ? "no full voter differs" : status.cause());
        }
    }

    /** Fails the barriers, because the replica has halted or is closing. */
    void fail(NotDone why) {
        barriers.forEach(barrier -> barrier.fail(why));
        barriers.clear();
    }

    private long shortestPauseNanos() {
        return driver.options().heartbeatInterval().toNanos() / 4;
    }

    private long timeoutNanos() {
        return driver.options().electionTimeout().toNanos();
    }
}
