package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.runtime.request.Reachability;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs that the group does not respond to waiters, to whom an outage looks like contention.
 * Confined to the loop.
 *
 * <p>A call that gives up is logged before it returns, because its process may exit. If an election
 * can explain the silence, that is only a notice. The warning then follows if the silence lasts, or
 * if the client closes first.
 *
 * <p>{@code OutageLogSimulationTest} tests this mechanism.
 */
public final class OutageLog {
    private static final Logger LOG = LoggerFactory.getLogger(OutageLog.class);

    /** By default a follower campaigns within 2 s. The rest is for the votes and a retry. */
    private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Also allows for a split vote. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Connection connection;
    private final Reachability reachability;

    /** Names the first request since the last response or warning. */
    private @Nullable Supplier<String> awaited;

    private long awaitedNanos;
    private @Nullable String abandoned;
    private @Nullable Throwable lastFailure;
    private boolean timerSet;
    private long nextWarningNanos;
    private long nextNoticeNanos;

    public OutageLog(Connection connection, Reachability reachability) {
        this.connection = connection;
        this.reachability = reachability;
        nextWarningNanos = now();
        nextNoticeNanos = nextWarningNanos;
        connection.onClose(
                () -> {
                    if (abandoned != null) {
                        warn(gaveUpOn(abandoned), awaitedNanos);
                    }
                });
    }

    /** Notes a request that is retried, or withdrawn, until the group responds. */
    public void expectResponse(Supplier<String> subject) {
        if (awaited == null) {
            awaited = subject;
            awaitedNanos = now();
            checkLater();
        }
    }

    public void responded() {
        awaited = null;
        abandoned = null;
        lastFailure = null;
    }

    /** Notes a failed attempt. A permanent failure reaches the caller, and needs no warning. */
    public void failed(Throwable failure) {
        if (Retry.isTransient(failure)) {
            lastFailure = failure;
        } else {
            responded();
        }
    }

    /** Reports a call that is about to time out without any response. */
    public void gaveUp(String subject, long startNanos) {
        if (now() - nextWarningNanos < 0) {
            return;
        }
        Reachability.Problem problem = reachability.problem();
        if (now() - startNanos >= ELECTION_NANOS || (problem != null && !problem.mayBeElection())) {
            warn(gaveUpOn(subject), startNanos);
            return;
        }
        if (awaited != null) {
            abandoned = subject;
        }
        if (now() - nextNoticeNanos >= 0) {
            nextNoticeNanos = now() + REPEAT_NANOS;
            LOG.info("{}", message(gaveUpOn(subject), startNanos));
        }
    }

    private void checkLater() {
        if (!timerSet) {
            timerSet = true;
            connection.loop().at(awaitedNanos + OUTAGE_NANOS, this::check);
        }
    }

    private void check() {
        timerSet = false;
        if (awaited == null || connection.isClosed()) {
            return;
        }
        if (now() - awaitedNanos < OUTAGE_NANOS) {
            checkLater();
        } else {
            warn(
                    abandoned != null ? gaveUpOn(abandoned) : "Cannot acquire " + awaited.get(),
                    awaitedNanos);
        }
    }

    private void warn(String effect, long sinceNanos) {
        awaited = null;
        abandoned = null;
        if (now() - nextWarningNanos >= 0) {
            nextWarningNanos = now() + REPEAT_NANOS;
            LOG.warn("{}", message(effect, sinceNanos));
        }
    }

    private static String gaveUpOn(String subject) {
        return "Gave up on " + subject;
    }

    private String message(String effect, long sinceNanos) {
        return LogText.escape(effect)
                + ", which may be free, because group "
                + connection.group().id()
                + " was unreachable for "
                + TimeUnit.NANOSECONDS.toMillis(now() - sinceNanos)
                + " ms: "
                + LogText.escape(cause().replaceFirst("\\.$", ""))
                + ". This is logged at most once a minute";
    }

    private String cause() {
        Reachability.Problem problem = reachability.problem();
        if (problem != null) {
            return problem.text();
        }
        return lastFailure != null
                ? LogText.reason(lastFailure)
                : "no response has arrived. Check that a quorum of its hosts is running, connected and not overloaded";
    }

    private long now() {
        return connection.clock().nanoTime();
    }
}
