package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.runtime.request.ProposalCall;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The results that a follower has received from its leader in one turn. The core loop fills the
 * batch and then hands it to the completion loop, which is therefore woken once for all of them.
 */
final class ResultBatch implements Runnable {
    private final ObjIntConsumer<Runnable> completionLoop;
    private final ArrayDeque<Result> results = new ArrayDeque<>();

    // The requests whose pending bytes are released together, because callers contend for the
    // count.
    private final PendingBytes pendingBytes;
    private int requests;
    private long requestBytes;

    private record Result(
            Completion completion,
            @Nullable ProposalCall<?> call,
            long index,
            Payload payload,
            @Nullable ResultReceiver charged) {}

    /** Creates a batch for a loop that takes a task and the number of results in it. */
    ResultBatch(ObjIntConsumer<Runnable> completionLoop, PendingBytes pendingBytes) {
        this.completionLoop = completionLoop;
        this.pendingBytes = pendingBytes;
    }

    /** Adds a result, and charges it to the receiver, if any, until it is delivered. */
    void add(Proposal proposal, long index, Payload payload, @Nullable ResultReceiver receiver) {
        results.add(new Result(proposal.completion, proposal.call, index, payload, receiver));
        if (receiver != null) {
            receiver.account().charge(payload.size());
        }
        if (proposal.takeCounter() != null) {
            requests++;
            requestBytes += proposal.weightBytes();
        }
    }

    /** Hands the batch to the completion loop. Nothing may be added afterwards. */
    void submit() {
        // First, or a callback's request could be refused.
        pendingBytes.remove(requests, requestBytes);
        completionLoop.accept(this, results.size());
    }

    @Override
    public void run() {
        List<ProposalCall<?>> delivered = new ArrayList<>(results.size());
        try {
            for (Result result = results.poll(); result != null; result = results.poll()) {
                if (result.charged != null) {
                    result.charged.account().release(result.payload.size());
                }
                if (result.call != null) {
                    result.call.measureLater();
                    delivered.add(result.call);
                }
                result.completion.done(result.index, result.payload);
            }
        } finally {
            delivered.forEach(ProposalCall::measure);
            if (!results.isEmpty()) { // a completion has thrown, which must not lose the others
                completionLoop.accept(this, 1);
            }
        }
    }
}
