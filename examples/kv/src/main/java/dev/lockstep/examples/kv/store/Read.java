package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.value.Glob;
import dev.lockstep.raft.model.Payload;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A read-only operation, which can run either in a log entry or as a query. */
public non-sealed interface Read extends Operation {
    Reply answer(ReadView view);

    @Override
    default Reply runOn(Keyspace space) {
        return answer(space);
    }

    private static Reply valueOf(@Nullable StoredValue found) {
        return found == null ? Reply.nil() : new Reply.Bulk(found.value());
    }

    private static void writeKeys(WireWriter out, List<Key> keys) {
        out.putInt(keys.size());
        keys.forEach(key -> out.putBytes(key.bytes()));
    }

    /** GET. */
    record Find(Key key) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.FIND;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply answer(ReadView view) {
            return valueOf(view.find(key));
        }
    }

    /** MGET. */
    record FindAll(List<Key> keys) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.FIND_ALL;
        }

        @Override
        public void writeFields(WireWriter out) {
            writeKeys(out, keys);
        }

        @Override
        public Reply answer(ReadView view) {
            List<Reply> values = new ArrayList<>(keys.size());
            keys.forEach(key -> values.add(valueOf(view.find(key))));
            return new Reply.Array(values);
        }
    }

    /** EXISTS. A repeated key is counted each time. */
    record CountPresent(List<Key> keys) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.COUNT_PRESENT;
        }

        @Override
        public void writeFields(WireWriter out) {
            writeKeys(out, keys);
        }

        @Override
        public Reply answer(ReadView view) {
            long present = 0;
            for (Key key : keys) {
                present += view.find(key) != null ? 1 : 0;
            }
            return Reply.of(present);
        }
    }

    /** STRLEN. */
    record Length(Key key) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.LENGTH;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply answer(ReadView view) {
            StoredValue found = view.find(key);
            return Reply.of(found == null ? 0 : found.value().size());
        }
    }

    /** TYPE. */
    record TypeOf(Key key) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.TYPE_OF;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply answer(ReadView view) {
            return new Reply.Status(view.find(key) == null ? "none" : "string");
        }
    }

    /** PTTL, or TTL if the unit is 1000. The result is rounded to the nearest unit. */
    record TimeToLive(Key key, long unitMillis) implements Read {
        private static final long NO_KEY = -2;
        private static final long NO_DEADLINE = -1;

        @Override
        public OperationCode code() {
            return OperationCode.TIME_TO_LIVE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(unitMillis);
        }

        @Override
        public Reply answer(ReadView view) {
            StoredValue found = view.find(key);
            if (found == null || !found.isVolatile()) {
                return Reply.of(found == null ? NO_KEY : NO_DEADLINE);
            }
            return Reply.of(
                    (found.deadlineMillis() - view.nowMillis() + unitMillis / 2) / unitMillis);
        }
    }

    /** KEYS. */
    record KeysMatching(Payload pattern) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.KEYS_MATCHING;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(pattern);
        }

        @Override
        public Reply answer(ReadView view) {
            Glob glob = new Glob(pattern);
            List<Reply> keys = new ArrayList<>();
            for (Map.Entry<Key, StoredValue> entry : view.from(Key.firstAt(0))) {
                Key key = entry.getKey();
                if (glob.matches(key.bytes())) {
                    keys.add(new Reply.Bulk(key.bytes()));
                }
            }
            return new Reply.Array(keys);
        }
    }

    /**
     * SCAN.
     *
     * @param cursor the {@link Key#hash} to resume from, or 0 to start
     * @param count the number of keys to examine, at least 1; keys with equal hashes stay together
     * @param pattern selects which of the examined keys are returned
     */
    record Scan(long cursor, long count, Payload pattern) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.SCAN;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putLong(cursor).putLong(count).putBytes(pattern);
        }

        @Override
        public Reply answer(ReadView view) {
            Glob glob = new Glob(pattern);
            List<Reply> keys = new ArrayList<>();
            long seen = 0;
            long hash = -1;
            long next = 0;
            for (Map.Entry<Key, StoredValue> entry : view.from(Key.firstAt(cursor))) {
                Key key = entry.getKey();
                if (seen >= count && key.hash() != hash) {
                    next = key.hash();
                    break;
                }
                seen++;
                hash = key.hash();
                if (glob.matches(key.bytes())) {
                    keys.add(new Reply.Bulk(key.bytes()));
                }
            }
            return new Reply.Array(List.of(Reply.bulk(Long.toString(next)), new Reply.Array(keys)));
        }
    }

    /** WATCH: returns the keyspace's revision, after any of the keys that are due have expired. */
    record Revision(List<Key> keys) implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.REVISION;
        }

        @Override
        public int version() {
            return 2;
        }

        @Override
        public void writeFields(WireWriter out) {
            writeKeys(out, keys);
        }

        @Override
        public Reply answer(ReadView view) {
            keys.forEach(view::find);
            return Reply.of(view.revision());
        }
    }

    /** DBSIZE. */
    record CountAll() implements Read {
        @Override
        public OperationCode code() {
            return OperationCode.COUNT_ALL;
        }

        @Override
        public void writeFields(WireWriter out) {}

        @Override
        public Reply answer(ReadView view) {
            return Reply.of(view.size());
        }
    }
}
