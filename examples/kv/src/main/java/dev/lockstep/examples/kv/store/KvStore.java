package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;

/**
 * The replicated state machine. Its commands and queries are {@link Request}s.
 *
 * <p>A command that throws halts every replica, so no client input causes an exception: a failed
 * operation returns an error reply, and every reply is bounded. Exceptions are reserved for bytes
 * that this version of the server never writes.
 */
public final class KvStore implements StateMachine {
    /**
     * The maximum value size. The result of APPEND depends on it, so it must be the same on all
     * nodes and in all versions.
     */
    public static final int MAX_VALUE_BYTES = 1024 * 1024;

    /** The error for a value larger than {@link #MAX_VALUE_BYTES}. */
    public static final String TOO_LONG =
            "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

    private static final int SNAPSHOT_FORMAT = 1;

    private final Keyspace space = new Keyspace();
    private long lastIndex;
    private volatile Counts counts = new Counts(0, 0, StoredValue.NEVER);

    /**
     * Statistics published to other threads after each command.
     *
     * @param keys the number of keys
     * @param volatileKeys the number of keys with a deadline
     * @param earliestDeadlineMillis the earliest deadline, or {@link Long#MAX_VALUE} if there is
     *     none
     */
    public record Counts(long keys, long volatileKeys, long earliestDeadlineMillis) {}

    public Counts counts() {
        return counts;
    }

    @Override
    public Payload apply(Command command) {
        Request request = Request.read(command.payload());
        space.advanceTo(command.timestampMillis());
        lastIndex = command.position().index();
        Payload answer =
                request instanceof Request.Batch batch ? run(batch.operations()) : Payload.EMPTY;
        count();
        return answer;
    }

    private Payload run(List<Operation> operations) {
        BatchResult answers = new BatchResult(BatchResult.LOG_BYTES);
        for (Operation operation : operations) {
            if (!answers.hasCapacity()) {
                break;
            }
            Reply reply = operation.runOn(space);
            if (operation instanceof Read && !answers.hasCapacityFor(reply)) {
                break; // retried as a query, which has a higher reply limit
            }
            answers.add(reply);
        }
        return answers.toPayload();
    }

    @Override
    public Payload query(Payload payload) {
        Request request = Request.read(payload);
        if (request instanceof Request.Query query) {
            return answer(query);
        }
        if (request instanceof Request.Fingerprint) {
            return Digest.of(lastIndex, space).toPayload();
        }
        throw new IllegalArgumentException("not a query: " + request.getClass().getSimpleName());
    }

    @Override
    public SnapshotSource snapshot() {
        long index = lastIndex;
        Keyspace frozen = space.copy();
        return out -> {
            out.writeByte(SNAPSHOT_FORMAT);
            out.writeLong(index);
            frozen.writeTo(out);
        };
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        int format = in.readByte();
        if (format != SNAPSHOT_FORMAT) {
            throw new IllegalStateException(
                    "unsupported snapshot format "
                            + format
                            + "; this version reads format "
                            + SNAPSHOT_FORMAT);
        }
        lastIndex = in.readLong();
        space.readFrom(in);
        count();
    }

    private void count() {
        counts = new Counts(space.size(), space.volatileKeys(), space.earliestDeadlineMillis());
    }

    private Payload answer(Request.Query query) {
        BatchResult answers = new BatchResult(BatchResult.QUERY_BYTES);
        ExpiryAwareReadView view = new ExpiryAwareReadView(space, query.readerMillis());
        for (Read read : query.reads()) {
            if (!answers.hasCapacity()) {
                break;
            }
            Reply reply = read.answer(view);
            if (!answers.isEmpty() && (view.needsLog() || !answers.hasCapacityFor(reply))) {
                break;
            }
            if (view.needsLog()) {
                return BatchResult.retryThroughLog();
            }
            answers.add(reply);
        }
        return answers.toPayload();
    }
}
