package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.value.DumpFormat;
import dev.lockstep.examples.kv.value.Integers;
import dev.lockstep.raft.model.Payload;
import java.util.Map;

/** Reads that inspect keys. */
public sealed interface KeyRead extends Read {
    @Override
    default int version() {
        return 2;
    }

    /** PEXPIRETIME, or EXPIRETIME, which rounds to the nearest second. */
    record ExpireTime(Key key, boolean inSeconds) implements KeyRead {
        private static final long NO_KEY = -2;
        private static final long NO_DEADLINE = -1;

        static ExpireTime read(WireReader in) {
            return new ExpireTime(in.readKey(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.EXPIRE_TIME;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putBoolean(inSeconds);
        }

        @Override
        public Reply answer(ReadView view) {
            StoredValue found = view.find(key);
            if (found == null || !found.isVolatile()) {
                return Reply.of(found == null ? NO_KEY : NO_DEADLINE);
            }
            // Deadlines saturate just below NEVER.
            long millis =
                    found.deadlineMillis() == StoredValue.NEVER - 1
                            ? Long.MAX_VALUE
                            : found.deadlineMillis();
            return Reply.of(inSeconds ? Long.divideUnsigned(millis + 500, 1000) : millis);
        }
    }

    /** RANDOMKEY. The receiving node chooses the seed, so that replicas agree on the result. */
    record RandomKey(long seed) implements KeyRead {
        private static final int WINDOW_KEYS = 32;

        @Override
        public OperationCode code() {
            return OperationCode.RANDOM_KEY;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putLong(seed);
        }

        @Override
        public Reply answer(ReadView view) {
            int size = view.size();
            if (size == 0) {
                return Reply.nil();
            }
            // The first key after a random hash would favor keys that follow large gaps.
            int skip = Math.floorMod(seed, Math.min(size, WINDOW_KEYS));
            Key key = Key.of(Payload.of(seed));
            for (int i = 0; i <= skip; i++) {
                key = successor(view, key);
            }
            return new Reply.Bulk(key.bytes());
        }

        /** Returns the next higher key, or the first key if there is none. */
        private static Key successor(ReadView view, Key key) {
            for (Map.Entry<Key, StoredValue> entry : view.from(key)) {
                if (!entry.getKey().equals(key)) {
                    return entry.getKey();
                }
            }
            return view.from(Key.firstAt(0)).iterator().next().getKey();
        }
    }

    /** DUMP. */
    record Dump(Key key) implements KeyRead {

        @Override
        public OperationCode code() {
            return OperationCode.DUMP;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply answer(ReadView view) {
            StoredValue found = view.find(key);
            return found == null
                    ? Reply.nil()
                    : new Reply.Bulk(
                            DumpFormat.encode(found.value(), Integers.parse(found.value())));
        }
    }

    /** OBJECT ENCODING: the encoding that Redis chooses when SET stores the value. */
    record Encoding(Key key) implements KeyRead {
        private static final int MAX_EMBEDDED_BYTES = 44;

        @Override
        public OperationCode code() {
            return OperationCode.ENCODING;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply answer(ReadView view) {
            StoredValue found = view.find(key);
            if (found == null) {
                return Reply.nil();
            }
            if (Integers.parse(found.value()).isPresent()) {
                return Reply.bulk("int");
            }
            return Reply.bulk(found.value().size() <= MAX_EMBEDDED_BYTES ? "embstr" : "raw");
        }
    }

    /**
     * Chooses between two replies, each nil, an integer or an error. Some Redis commands look up
     * their key before they validate their arguments, so the error depends on the key.
     */
    record ByPresence(Key key, Reply ifPresent, Reply ifAbsent) implements KeyRead {

        static ByPresence read(WireReader in) {
            return new ByPresence(in.readKey(), readReply(in), readReply(in));
        }

        @Override
        public OperationCode code() {
            return OperationCode.BY_PRESENCE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
            writeReply(ifPresent, out);
            writeReply(ifAbsent, out);
        }

        @Override
        public Reply answer(ReadView view) {
            return view.find(key) == null ? ifAbsent : ifPresent;
        }

        private static void writeReply(Reply reply, WireWriter out) {
            if (reply instanceof Reply.Failure failure) {
                out.putByte('-').putBytes(Payload.of(failure.text()));
            } else if (reply instanceof Reply.Int number) {
                out.putByte(':').putLong(number.value());
            } else if (reply instanceof Reply.Nil) {
                out.putByte('_');
            } else {
                throw new IllegalArgumentException("not nil, an integer or an error: " + reply);
            }
        }

        private static Reply readReply(WireReader in) {
            byte type = in.readByte();
            return switch (type) {
                case '-' -> Reply.failure(in.readBytes().asString());
                case ':' -> Reply.of(in.readLong());
                case '_' -> Reply.nil();
                default -> throw new IllegalArgumentException("unknown reply type " + type);
            };
        }
    }
}
