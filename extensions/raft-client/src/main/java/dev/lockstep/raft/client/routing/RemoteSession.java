package dev.lockstep.raft.client.routing;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.client.wire.Response;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.ResultRelease;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Numbers a session's commands and keeps it alive. No host does, so it expires if the client dies.
 */
final class RemoteSession implements RaftSession {
    private static final int KEEP_ALIVES_PER_TIMEOUT = 4;

    private final String group;
    private final Response.Session opened;
    private final ClientRuntime client;
    private final boolean direct;
    private final GroupHistory.Pin pin;

    // Guarded by this.
    private final TreeSet<Long> unanswered = new TreeSet<>();
    private final ResultRelease release = new ResultRelease();
    private long lastSequence;
    private long keptAliveNanos = System.nanoTime();
    private @Nullable NotDone refusal;
    private boolean ended;

    RemoteSession(String group, Response.Session opened, ClientRuntime client, boolean direct) {
        this.group = group;
        this.opened = opened;
        this.client = client;
        this.direct = direct;
        pin = client.history(group).pin();
    }

    @Override
    public SessionId id() {
        return opened.id();
    }

    @Override
    public synchronized CompletableFuture<Payload> propose(Payload command) {
        Objects.requireNonNull(command, "command");
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        if (lastSequence + 1 - lowestUnanswered() >= opened.maxAnswers()) {
            return CompletableFuture.failedFuture(
                    new NotDone(
                            NotDone.Reason.SESSION_FULL,
                            "the session has proposed "
                                    + opened.maxAnswers()
                                    + " commands (max-session-answers) since its oldest"
                                    + " pending one; nothing was done. Try again when that"
                                    + " command has completed"));
        }
        if (unanswered.isEmpty()) {
            release.reported();
        }
        long sequence = ++lastSequence;
        unanswered.add(sequence);
        return client.call(
                new Request.ProposeOnce(
                        group, new SessionCommand(id(), sequence, lowestUnanswered(), command)),
                pin,
                RemoteGroup::answer,
                response -> answered(sequence, response),
                direct);
    }

    private long lowestUnanswered() {
        return unanswered.isEmpty() ? lastSequence + 1 : unanswered.first();
    }

    private synchronized void answered(long sequence, Response response) {
        unanswered.remove(sequence);
        observe(response);
        if (response instanceof Response.Result result) {
            release.received(result.value().answer().size());
        }
        if (unanswered.isEmpty() && release.isDueNow()) {
            client.loop().execute(() -> keepAliveIfDue(System.nanoTime()));
        }
    }

    private synchronized void observe(Response response) {
        if (refusal == null
                && response instanceof Response.Failure failure
                && (failure.cause() instanceof SessionExpired
                        || (failure.cause() instanceof NotDone notDone
                                && notDone.reason() == NotDone.Reason.SESSION_EXPIRED))) {
            refusal =
                    new NotDone(
                            NotDone.Reason.SESSION_EXPIRED,
                            "the session has expired; nothing was done. Open another one");
        }
        endIfDrained();
    }

    synchronized void keepAliveIfDue(long nowNanos) {
        long elapsedNanos = nowNanos - keptAliveNanos;
        boolean releases =
                unanswered.isEmpty()
                        && (release.isDueNow()
                                || (release.isDueSoon()
                                        && elapsedNanos >= ResultRelease.DELAY_NANOS));
        long intervalNanos =
                TimeUnit.MILLISECONDS.toNanos(opened.timeoutMillis()) / KEEP_ALIVES_PER_TIMEOUT;
        if (!ended && (releases || elapsedNanos >= intervalNanos)) {
            if (unanswered.isEmpty()) {
                release.reported();
            }
            keptAliveNanos = nowNanos;
            client.start(
                    new Call(
                            new Request.KeepAlive(group, id(), lowestUnanswered()),
                            pin,
                            this::observe));
        }
    }

    @Override
    public synchronized void close() {
        if (refusal == null) {
            refusal = new NotDone(NotDone.Reason.CLOSED, "the session is closed; nothing was done");
        }
        endIfDrained();
    }

    private void endIfDrained() {
        if (refusal != null && unanswered.isEmpty() && !ended) {
            ended = true;
            client.loop()
                    .execute(
                            () -> {
                                client.sessions().remove(this);
                                // If this fails, the session expires, because keep-alives have
                                // stopped.
                                client.start(
                                        new Call(
                                                new Request.CloseSession(group, id()),
                                                pin,
                                                response -> {}));
                            });
        }
    }
}
