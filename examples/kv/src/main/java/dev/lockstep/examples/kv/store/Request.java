package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A command or query for a {@link KvStore}.
 *
 * <p>Format: u8 version, u8 kind, then the fields in order. A list is a u32 count and its elements,
 * an operation is a u8 code and its fields, and a byte string is a u32 length and its bytes.
 */
public sealed interface Request {
    byte VERSION = 1;

    Payload toPayload();

    /**
     * Decodes a request.
     *
     * @throws RuntimeException if the bytes are malformed or use an unsupported format
     */
    static Request read(Payload bytes) {
        WireReader in = new WireReader(bytes);
        byte version = in.readByte();
        if (version != VERSION) {
            throw new IllegalArgumentException(
                    "request format " + version + " is unknown to this version");
        }
        byte kind = in.readByte();
        return switch (kind) {
            case Batch.KIND -> new Batch(in.readList(OperationCode::read));
            case Tick.KIND -> new Tick();
            case Query.KIND ->
                    new Query(
                            in.readLong(),
                            in.readList(operation -> (Read) OperationCode.read(operation)));
            case Fingerprint.KIND -> new Fingerprint();
            default ->
                    throw new IllegalArgumentException(
                            "request kind " + kind + " is unknown to this version");
        };
    }

    private static WireWriter begin(byte kind) {
        return new WireWriter().putByte(VERSION).putByte(kind);
    }

    private static Payload listed(WireWriter out, List<? extends Operation> operations) {
        out.putInt(operations.size());
        operations.forEach(operation -> operation.writeTo(out));
        return out.toPayload();
    }

    /**
     * A command that applies operations in order and atomically. The result is a {@link
     * BatchResult}.
     */
    record Batch(List<Operation> operations) implements Request {
        static final byte KIND = 1;
        private static final int COUNT_AT = 2;
        private static final int HEADER_BYTES = COUNT_AT + Integer.BYTES;

        /** Joins encoded batches into one that has all their operations, in order. */
        public static Payload concatenate(List<Payload> batches) {
            if (batches.size() == 1) {
                return batches.get(0);
            }
            int bytes = HEADER_BYTES;
            int count = 0;
            for (Payload batch : batches) {
                bytes += batch.size() - HEADER_BYTES;
                count += batch.asByteBuffer().getInt(COUNT_AT);
            }
            ByteBuffer out = ByteBuffer.allocate(bytes).put(VERSION).put(KIND).putInt(count);
            for (Payload batch : batches) {
                batch.from(HEADER_BYTES).writeTo(out);
            }
            return Payload.wrap(out.array());
        }

        @Override
        public Payload toPayload() {
            return listed(begin(KIND), operations);
        }
    }

    /** A command that only advances log time. */
    record Tick() implements Request {
        static final byte KIND = 2;

        @Override
        public Payload toPayload() {
            return begin(KIND).toPayload();
        }
    }

    /**
     * A query that runs reads. The result is a {@link BatchResult}, which is empty if the first
     * read must go through the log.
     *
     * @param readerMillis the querying node's log time; see {@link ExpiryAwareReadView}
     */
    record Query(long readerMillis, List<Read> reads) implements Request {
        static final byte KIND = 3;

        @Override
        public Payload toPayload() {
            return listed(begin(KIND).putLong(readerMillis), reads);
        }
    }

    /** A query for the replica's {@link Digest}. */
    record Fingerprint() implements Request {
        static final byte KIND = 4;

        @Override
        public Payload toPayload() {
            return begin(KIND).toPayload();
        }
    }
}
