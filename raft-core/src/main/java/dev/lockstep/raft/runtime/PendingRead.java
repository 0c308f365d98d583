package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A read that waits for its answer. It may be ended by several; the first counts. Its weight is
 * taken off when it has ended and the apply loop doesn't hold it any more: a state machine that is
 * stuck must not let reads pile up behind it whose deadlines pass.
 */
final class PendingRead {
    /** Null when nothing is to be asked, and just the state machine to come so far. */
    final @Nullable Payload question;

    final long begunNanos;
    final long deadlineNanos;

    /** What is to be looked at again before the answer is told; null when nothing is. */
    @Nullable LeaseCheck check;

    private boolean isAnswered;

    private final ClientFuture<?> answer;
    private final PendingBytes pendingBytes;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** Its end, which is to come, and the tasks of the apply loop that hold it. */
    private final AtomicInteger holders = new AtomicInteger(1);

    /**
     * @param pendingBytes where the question's weight was added, and is taken off at the end
     */
    PendingRead(
            @Nullable Payload question,
            long begunNanos,
            long deadlineNanos,
            ClientFuture<?> answer,
            PendingBytes pendingBytes) {
        this.question = question;
        this.begunNanos = begunNanos;
        this.deadlineNanos = deadlineNanos;
        this.answer = answer;
        this.pendingBytes = pendingBytes;
    }

    /** The leader has said up to where the state machine must be. In the host's loop. */
    void answered(@Nullable LeaseCheck checkedAgain) {
        isAnswered = true;
        check = checkedAgain;
    }

    /** It is asked for anew, whatever was answered before. In the host's loop. */
    void begins() {
        routed(PendingCall.Route.CORE_APPLY);
        isAnswered = false;
        check = null;
    }

    void routed(PendingCall.Route route) {
        answer.call().routed(route);
    }

    boolean isAnswered() {
        return isAnswered;
    }

    long weightBytes() {
        return (long) Entry.OVERHEAD_BYTES + (question == null ? 0 : question.size());
    }

    boolean hasEnded() {
        return ended.get();
    }

    /**
     * A task of the apply loop is about to hold it; {@link #leave} must follow.
     *
     * @return false when it has ended, so that nothing need be asked
     */
    boolean enter() {
        int before = holders.get();
        while (!hasEnded() && before > 0) {
            if (holders.compareAndSet(before, before + 1)) {
                routed(PendingCall.Route.APPLY);
                return true;
            }
            before = holders.get();
        }
        return false;
    }

    /** The task is over. */
    void leave() {
        if (holders.decrementAndGet() == 0) {
            pendingBytes.add(-weightBytes());
        }
    }

    /** Called in the apply loop. */
    void complete(long index, Payload result) {
        if (end()) {
            answer.call().deliverFromLoop(() -> answer.complete(index, result));
        }
    }

    /** May be called by any thread. */
    void fail(NotDone why) {
        if (end()) {
            answer.call().deliver(() -> answer.fail(why));
        }
    }

    private boolean end() {
        boolean first = ended.compareAndSet(false, true);
        if (first) {
            leave();
        }
        return first;
    }
}
