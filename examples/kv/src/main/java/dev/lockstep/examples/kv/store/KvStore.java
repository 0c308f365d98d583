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
 * <p>A command that throws halts every replica, so no client input causes an exception: a failed operation returns an error reply, and every reply is bounded. Exceptions are reserved for bytes that this version of the server never writes.
 */
public final class KvStore implements StateMachine {
    /**
     * The maximum value size. The result of APPEND depends on it, so it must be the same on all nodes and in all versions.
     */
    public static final int MAX_VALUE_BYTES = 1024 * 1024;

    /**
     * The error for a value larger than {@link #MAX_VALUE_BYTES}.
     */
    public static final String TOO_LONG =
            "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

    private static final int SNAPSHOT_FORMAT = 1;

    private final Keyspace space = new Keyspace();
    private long lastIndex;
    private volatile Counts counts = new Counts(0, 0, Stored.NEVER);

    /**
     * Statistics published to other threads after each command.
     * @param keys the number of keys
     * @param volatileKeys the number of keys with a deadline
     * @param earliestDeadlineMillis the earliest deadline, or {@link Long#MAX_VALUE} if there is none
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
        Answers answers = new Answers(Answers.LOG_BYTES);
        for (Operation operation : operations) {
            if (!answers.hasRoom()) {
                break;
            }
            Reply reply = operation.runOn(space);
            if (operation instanceof Read && !answers.hasRoomFor(reply)) {
                break; // retried as a query, which has a higher reply limit
            }
            answers.add(reply);
        }
        return answers.toPayload();
    }

    @Override
    public Payload query(Payload question) {
        Request request = Request.read(question);
        if (request instanceof Request.Look look) {
            return answer(look);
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
                    "unsupported snapshot format " + format + "; this version reads format " + SNAPSHOT_FORMAT);
        }
        lastIndex = in.readLong();
        space.readFrom(in);
        count();
    }

    private void count() {
        counts = new Counts(space.size(), space.volatileKeys(), space.earliestDeadlineMillis());
    }

    private Payload answer(Request.Look look) {
        Answers answers = new Answers(Answers.LOOK_BYTES);
        Glance glance = new Glance(space, look.readerMillis());
        for (Read read : look.reads()) {
            if (!answers.hasRoom()) {
                break;
            }
            Reply reply = read.answer(glance);
            if (!answers.isEmpty() && (glance.needsLog() || !answers.hasRoomFor(reply))) {
                break;
            }
            if (glance.needsLog()) {
                return Answers.askTheLog();
            }
            answers.add(reply);
        }
        return answers.toPayload();
    }
}
