package dev.lockstep.raft.runtime;

import dev.lockstep.raft.applied.SessionChange;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionExpired;
import dev.lockstep.raft.model.SessionId;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client's side of a session (§6.3): numbers its commands, says with each which answers it
 * needs no more, and keeps the session alive while nothing is proposed. Any thread may call it.
 */
public final class SessionHandle {
    /** So often within its timeout the session is used, by a command or just so. */
    private static final int USES_PER_TIMEOUT = 4;

    private static final long LEAST_PAUSE_NANOS = 1_000_000;

    private final GroupHandle group;
    private final SessionId id;

    /**
     * Sequences of commands that haven't ended. Guarded by {@code this}, as is all that follows.
     */
    private final TreeSet<Long> unanswered = new TreeSet<>();

    private long lastSequence;
    private boolean used = true;
    private @Nullable NotDone over;
    private boolean closing;

    private SessionHandle(GroupHandle group, SessionId id) {
        this.group = group;
        this.id = id;
    }

    static <S> CompletableFuture<S> open(GroupHandle group, Function<SessionHandle, S> form) {
        ClientFuture<Payload> asked = group.proposalFuture((at, index) -> index);
        CompletableFuture<S> opened = asked.future().newIncompleteFuture();
        // Ids begin anywhere and count; so do nonces, which need be different in different clients.
        long nonce = group.drawId();
        whenEnded(
                asked,
                (index, why) -> {
                    if (why != null) {
                        opened.completeExceptionally(why);
                    } else {
                        SessionHandle session =
                                new SessionHandle(group, new SessionId(index.asLong(), nonce));
                        session.keepAliveLater();
                        if (!opened.complete(form.apply(session))) {
                            session.close(); // who asked has given up, and nobody else knows of it
                        }
                    }
                });
        SessionChange open =
                new SessionChange.Open(
                        nonce,
                        group.options().maxSessions(),
                        group.options().maxSessionAnswers(),
                        group.options().sessionTimeout().toMillis());
        group.proposeInSession(EntryKind.SESSION, open.encode(), group.completionOf(asked));
        return opened;
    }

    private static void whenEnded(
            ClientFuture<Payload> asked, BiConsumer<Payload, @Nullable Throwable> then) {
        CompletableFuture<Payload> unused = asked.future().whenComplete(then);
    }

    public SessionId id() {
        return id;
    }

    public CompletableFuture<Payload> propose(Payload command) {
        ClientFuture<Payload> future = group.proposalFuture((index, answer) -> answer);
        Completion completion = group.completionOf(future);
        SessionCommand numbered;
        synchronized (this) {
            NotDone refusal = refusal();
            if (refusal != null) {
                return CompletableFuture.failedFuture(refusal);
            }
            long sequence = ++lastSequence;
            unanswered.add(sequence);
            numbered = new SessionCommand(id, sequence, unanswered.first(), command);
        }
        try {
            group.proposeOnce(numbered, new Numbered(completion, numbered.sequence()));
        } catch (Throwable e) {
            ended(numbered.sequence(), false, false); // nobody else will say so
            throw e;
        }
        return future.future();
    }

    private @Nullable NotDone refusal() {
        if (over != null) {
            return over;
        }
        int most = group.options().maxSessionAnswers();
        if (!unanswered.isEmpty() && lastSequence + 1 - unanswered.first() >= most) {
            return new NotDone(
                    NotDone.Reason.SESSION_FULL,
                    "session "
                            + id
                            + " waits for the answer to its command "
                            + unanswered.first()
                            + " and has proposed up to "
                            + lastSequence
                            + " since (maxSessionAnswers is "
                            + most
                            + "); nothing was done, try again when that has ended");
        }
        return null;
    }

    /** Ends one command, so that its answer may be forgotten, and then tells. */
    private final class Numbered implements Completion {
        private final Completion next;
        private final long sequence;

        Numbered(Completion next, long sequence) {
            this.next = next;
            this.sequence = sequence;
        }

        @Override
        public void routed(PendingCall.Route route) {
            next.routed(route);
        }

        @Override
        public void done(long index, Payload result) {
            ended(sequence, true, false);
            next.done(index, result);
        }

        @Override
        public void notDone(NotDone why) {
            ended(sequence, false, why.reason() == NotDone.Reason.SESSION_EXPIRED);
            next.notDone(why);
        }

        @Override
        public void unknown(OutcomeUnknown why) {
            ended(sequence, false, why instanceof SessionExpired);
            next.unknown(why);
        }
    }

    private void ended(long sequence, boolean done, boolean expired) {
        boolean last;
        synchronized (this) {
            if (!unanswered.remove(sequence)) {
                return; // more than one try was answered
            }
            used |= done;
            if (expired && over == null) {
                over = expired();
            }
            last = closing && unanswered.isEmpty();
        }
        if (last) {
            proposeClose();
        }
    }

    private NotDone expired() {
        return new NotDone(
                NotDone.Reason.SESSION_EXPIRED,
                "session " + id + " has expired; nothing was done. Open another one");
    }

    // ---- keep alive ----

    private void keepAliveLater() {
        group.home().after(patienceNanos(), this::keepAlive);
    }

    private void keepAlive() {
        boolean idle;
        synchronized (this) {
            if (over != null || group.life().ended() != null) {
                return;
            }
            idle = !used;
            used = false;
        }
        keepAliveLater();
        if (idle) {
            touch(patienceNanos());
        }
    }

    /** Until another one is due. */
    private long patienceNanos() {
        return group.options().sessionTimeout().toNanos() / USES_PER_TIMEOUT;
    }

    /** Uses the session just so. */
    private void touch(long patienceNanos) {
        insist(
                () -> new SessionChange.KeepAlive(id, lowestUnanswered()),
                patienceNanos,
                this::keptAlive);
    }

    /**
     * Proposes a change of the session. Where that is refused for want of room it is tried again
     * and again: a busy group must neither lose its idle sessions nor keep those that were closed.
     *
     * @param patienceNanos for how long
     * @param then is told why it failed in the end; null when it is done
     */
    private void insist(
            Supplier<SessionChange> change,
            long patienceNanos,
            Consumer<@Nullable Throwable> then) {
        ClientFuture<Payload> answer = group.proposalFuture((index, done) -> done);
        whenEnded(
                answer,
                (done, why) -> {
                    long pause = why instanceof Overloaded full ? pauseNanos(full) : Long.MAX_VALUE;
                    if (pause <= patienceNanos) {
                        group.home()
                                .after(pause, () -> insist(change, patienceNanos - pause, then));
                    } else {
                        then.accept(why);
                    }
                });
        group.proposeInSession(
                EntryKind.SESSION, change.get().encode(), group.completionOf(answer));
    }

    private synchronized long lowestUnanswered() {
        return unanswered.isEmpty() ? lastSequence + 1 : unanswered.first();
    }

    private static long pauseNanos(Overloaded full) {
        return Math.max(full.retryAfter().toNanos(), LEAST_PAUSE_NANOS);
    }

    /** Anything but the session's end is no news: it is tried again, before the session expires. */
    private synchronized void keptAlive(@Nullable Throwable why) {
        boolean expired =
                why instanceof SessionExpired
                        || why instanceof NotDone notDone
                                && notDone.reason() == NotDone.Reason.SESSION_EXPIRED;
        if (expired && over == null) {
            over = expired();
        }
    }

    // ---- the end ----

    /** Takes no more commands, and ends the session once those under way have ended. */
    public void close() {
        boolean now;
        synchronized (this) {
            if (closing) {
                return;
            }
            closing = true;
            over =
                    new NotDone(
                            NotDone.Reason.CLOSED,
                            "session " + id + " was closed by its client; nothing was done");
            now = unanswered.isEmpty();
        }
        if (now) {
            proposeClose();
        }
    }

    /** Where it fails for good, the session expires: nothing keeps it alive any more. */
    private void proposeClose() {
        insist(
                () -> new SessionChange.Close(id),
                group.options().sessionTimeout().toNanos(),
                why -> {});
    }
}
