package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.value.DumpFormat;
import dev.lockstep.raft.model.Payload;

/** Writes that move, copy or remove whole keys. */
public sealed interface KeyWrite extends Write {
    @Override
    default int version() {
        return 2;
    }

    /** RENAME if {@code replace} is set, otherwise RENAMENX. */
    record Rename(Key from, Key to, boolean replace) implements KeyWrite {

        private static final int SHORT_KEY_BYTES = 128;

        static Rename read(WireReader in) {
            return new Rename(in.readKey(), in.readKey(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.RENAME;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(from.bytes()).putBytes(to.bytes()).putBoolean(replace);
        }

        /** A longer name takes more memory. Short names are allowed even at the limit. */
        @Override
        public boolean mayGrow() {
            return to.bytes().size() > Math.max(from.bytes().size(), SHORT_KEY_BYTES);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue source = space.find(from);
            if (source == null) {
                return Reply.failure("ERR no such key");
            }
            boolean moves = !from.equals(to) && (replace || space.find(to) == null);
            if (moves) {
                space.remove(from);
                space.remove(to);
                space.put(to, source);
                space.notify("rename_from", from);
                space.notify("rename_to", to);
            }
            return replace ? Reply.ok() : Reply.of(moves);
        }
    }

    /** COPY. */
    record Copy(Key from, Key to, boolean replace) implements KeyWrite {

        static Copy read(WireReader in) {
            return new Copy(in.readKey(), in.readKey(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.COPY;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(from.bytes()).putBytes(to.bytes()).putBoolean(replace);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue source = space.find(from);
            if (source == null || (!replace && space.find(to) != null)) {
                return Reply.of(false);
            }
            space.remove(to);
            space.put(to, source);
            space.notify("copy_to", to);
            return Reply.of(true);
        }
    }

    /** RESTORE. A time of 0 means no expiry. */
    record Restore(Key key, Payload dump, long millis, boolean absolute, boolean replace)
            implements KeyWrite {
        public static final String KEY_EXISTS = "BUSYKEY Target key name already exists.";

        static Restore read(WireReader in) {
            return new Restore(
                    in.readKey(),
                    in.readBytes(),
                    in.readLong(),
                    in.readBoolean(),
                    in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.RESTORE;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes())
                    .putBytes(dump)
                    .putLong(millis)
                    .putBoolean(absolute)
                    .putBoolean(replace);
        }

        @Override
        public Reply runOn(Keyspace space) {
            if (!replace && space.find(key) != null) {
                return Reply.failure(KEY_EXISTS);
            }
            if (!DumpFormat.hasValidFooter(dump)) {
                return Reply.failure("ERR DUMP payload version or checksum are wrong");
            }
            Payload value = DumpFormat.decode(dump, KvStore.MAX_VALUE_BYTES);
            if (value == null) {
                return Reply.failure("ERR Bad data format");
            }
            long deadline =
                    millis == 0
                            ? StoredValue.NEVER
                            : StoredValue.deadlineAfter(absolute ? 0 : space.nowMillis(), millis);
            boolean removed = space.remove(key);
            if (deadline > space.nowMillis()) {
                space.put(key, new StoredValue(value, deadline));
                space.notify("restore", key);
            } else if (removed) {
                space.notify("del", key);
            }
            return Reply.ok();
        }
    }

    /** FLUSHDB and FLUSHALL. As in Redis, they report no events. */
    record Flush() implements KeyWrite {

        @Override
        public OperationCode code() {
            return OperationCode.FLUSH;
        }

        @Override
        public void writeFields(WireWriter out) {}

        @Override
        public Reply runOn(Keyspace space) {
            space.clear();
            return Reply.ok();
        }
    }
}
