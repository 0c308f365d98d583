package dev.lockstep.examples.kv.store;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * EXEC: applies all of its operations or none. The reply is a bulk string that holds their {@link
 * BatchResult}, nil if a watched key has changed, or an error if a limit was exceeded.
 */
public record Transaction(List<Watch> watches, List<Operation> operations) implements Operation {
    /** The start of the error for a transaction that had no effect. */
    public static final String ABORTED = "EXECABORT Transaction discarded because of: ";

    /** Leaves a margin for the framing of the enclosing result. */
    private static final int MAX_REPLY_BYTES = BatchResult.LOG_BYTES - 1024;

    /** Like a single command, a transaction may cross the memory limit, but only by this much. */
    private static final int MAX_OVERSHOOT_BYTES = 4 * 1024 * 1024;

    /** A key that must not have changed since a revision of the keyspace. */
    public record Watch(Key key, long revision) {}

    static Transaction read(WireReader in) {
        return new Transaction(
                in.readList(watch -> new Watch(watch.readKey(), watch.readLong())),
                in.readList(OperationCode::read));
    }

    @Override
    public OperationCode code() {
        return OperationCode.TRANSACTION;
    }

    @Override
    public int version() {
        return operations.stream().mapToInt(Operation::version).reduce(2, Math::max);
    }

    @Override
    public void writeFields(WireWriter out) {
        out.putInt(watches.size());
        watches.forEach(watch -> out.putBytes(watch.key().bytes()).putLong(watch.revision()));
        out.putInt(operations.size());
        operations.forEach(operation -> operation.writeTo(out));
    }

    /** Leaves the changes open, so that the caller can undo them if it cannot deliver the reply. */
    @Override
    public Reply runOn(Keyspace space) {
        if (space.isFull() && operations.stream().anyMatch(Operation::mayGrow)) {
            return Reply.failure(ABORTED + MemoryLimit.OOM);
        }
        if (hasConflict(space)) {
            return Reply.nil();
        }
        space.begin();
        BatchResult replies = new BatchResult(MAX_REPLY_BYTES);
        for (Operation operation : operations) {
            Reply reply = operation.runOn(space);
            if (!replies.hasCapacityFor(reply)) {
                return abort(space, "its replies exceed 2 MiB; read less in one transaction");
            }
            if (operation.mayGrow()
                    && space.limit().isExceededBy(space.usedBytes() - MAX_OVERSHOOT_BYTES)) {
                return abort(space, MemoryLimit.OOM);
            }
            replies.add(reply);
        }
        return new Reply.Bulk(replies.toPayload());
    }

    private boolean hasConflict(Keyspace space) {
        Map<Long, Long> absent = new HashMap<>();
        for (Watch watch : watches) {
            StoredValue found = space.find(watch.key());
            if (found == null) {
                absent.merge(watch.key().hash(), watch.revision(), Math::min);
            } else if (found.revision() > watch.revision()) {
                return true;
            }
        }
        return space.removals().mayContainAny(absent);
    }

    private static Reply abort(Keyspace space, String reason) {
        space.rollBack();
        return Reply.failure(ABORTED + reason);
    }
}
