package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.store.BatchResult;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Request;
import dev.lockstep.examples.kv.store.SetReplyMode;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Stamped;
import dev.lockstep.raft.node.RaftGroup;
import io.netty.util.concurrent.EventExecutor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the small writes that one event loop reads in one iteration as one log entry. They share
 * the cost of replication and of the hand-offs between threads. No write waits for a timer or for
 * an earlier entry.
 */
final class WriteCombiner {
    static final int MAX_ENTRY_BYTES = 256 * 1024;

    private final RaftGroup group;
    private final EventExecutor loop;
    private @Nullable SharedEntry open;

    /**
     * The outcome of one caller's operations.
     *
     * @param index the index of their log entry
     * @param replies the encoded replies; operations beyond the last reply were not run
     */
    record Result(long index, List<ByteBuffer> replies) {
        static Result of(Stamped stamped) {
            return new Result(stamped.index(), BatchResult.read(stamped.answer()));
        }

        Result slice(int from, int to) {
            int size = replies.size();
            return new Result(index, replies.subList(Math.min(from, size), Math.min(to, size)));
        }
    }

    private static final class SharedEntry {
        final List<Payload> batches = new ArrayList<>();
        final CompletableFuture<Result> result = new CompletableFuture<>();
        int operations;
        int bytes;
    }

    WriteCombiner(RaftGroup group, EventExecutor loop) {
        this.group = group;
        this.loop = loop;
    }

    /** Proposes operations, which stay adjacent and in order. Callable from any thread. */
    CompletableFuture<Result> propose(List<Operation> operations) {
        Payload batch = new Request.Batch(operations).toPayload();
        if (batch.size() > MAX_ENTRY_BYTES / 8
                || !loop.inEventLoop()
                || !haveShortReplies(operations)) {
            return group.proposeStamped(batch).thenApply(Result::of);
        }
        SharedEntry entry = entryFor(batch.size());
        int from = entry.operations;
        int to = from + operations.size();
        entry.batches.add(batch);
        entry.bytes += batch.size();
        entry.operations = to;
        return entry.result.thenApply(all -> all.slice(from, to));
    }

    /** A long reply could end the entry early, and other clients would have to propose again. */
    private static boolean haveShortReplies(List<Operation> operations) {
        for (Operation operation : operations) {
            boolean isShort =
                    (operation instanceof Write.Set set && set.answer() != SetReplyMode.OLD_VALUE)
                            || operation instanceof Write.SetAll
                            || operation instanceof Write.Delete
                            || operation instanceof Write.Add
                            || operation instanceof Write.Append
                            || operation instanceof Write.Expire
                            || operation instanceof Write.CompareAndSet;
            if (!isShort) {
                return false;
            }
        }
        return true;
    }

    private SharedEntry entryFor(int bytes) {
        if (open != null && open.bytes + bytes <= MAX_ENTRY_BYTES) {
            return open;
        }
        SharedEntry entry = new SharedEntry();
        loop.execute(() -> submit(entry)); // runs after the loop has read every ready socket
        open = entry;
        return entry;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // fails only after the event loop stops
    private void submit(SharedEntry entry) {
        open = null;
        CompletableFuture<Result> result = entry.result;
        try {
            group.proposeStamped(Request.Batch.concatenate(entry.batches))
                    .thenApply(Result::of)
                    .whenCompleteAsync(
                            (all, failure) -> {
                                if (failure == null) {
                                    result.complete(all);
                                } else {
                                    result.completeExceptionally(failure);
                                }
                            },
                            loop);
        } catch (RuntimeException | OutOfMemoryError e) {
            result.completeExceptionally(e);
        }
    }
}
