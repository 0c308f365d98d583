package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.notification.EventClasses;
import dev.lockstep.examples.kv.value.Condition;
import dev.lockstep.examples.kv.value.Integers;
import dev.lockstep.raft.model.Payload;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** An operation that may change the state and therefore goes through the log. */
public non-sealed interface Write extends Operation {
    /** A key and its new value. */
    record Pair(Key key, Payload value) {
        static Pair read(WireReader in) {
            return new Pair(in.readKey(), in.readBytes());
        }
    }

    /**
     * SET, SETEX, PSETEX, SETNX and GETSET.
     *
     * @param lifetimeMillis the time to live, {@link #FOREVER} for no expiry, or {@link #KEEP_TTL}
     *     to keep the current deadline
     */
    record Set(Key key, Payload value, Condition when, long lifetimeMillis, SetReplyMode answer)
            implements Write {
        public static final long FOREVER = 0;
        public static final long KEEP_TTL = -1;

        static Set read(WireReader in) {
            return new Set(
                    in.readKey(),
                    in.readBytes(),
                    Condition.ofCode(in.readByte()),
                    in.readLong(),
                    SetReplyMode.ofCode(in.readByte()));
        }

        @Override
        public OperationCode code() {
            return OperationCode.SET;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putBytes(value).putByte(when.code());
            out.putLong(lifetimeMillis).putByte(answer.code());
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            boolean sets = when.holds(old != null);
            if (sets) {
                space.put(key, new StoredValue(value, deadline(space, old)));
                space.notify("set", key);
                if (lifetimeMillis > 0) {
                    space.notify("expire", key);
                }
            }
            return answer.reply(sets, old);
        }

        private long deadline(Keyspace space, @Nullable StoredValue old) {
            if (lifetimeMillis == KEEP_TTL) {
                return old == null ? StoredValue.NEVER : old.deadlineMillis();
            }
            return lifetimeMillis == FOREVER
                    ? StoredValue.NEVER
                    : StoredValue.deadlineAfter(space.nowMillis(), lifetimeMillis);
        }
    }

    /** MSET. */
    record SetAll(List<Pair> pairs) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.SET_ALL;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putInt(pairs.size());
            pairs.forEach(pair -> out.putBytes(pair.key().bytes()).putBytes(pair.value()));
        }

        @Override
        public Reply runOn(Keyspace space) {
            for (Pair pair : pairs) {
                space.put(pair.key(), new StoredValue(pair.value(), StoredValue.NEVER));
                space.notify("set", pair.key());
            }
            return Reply.ok();
        }
    }

    /** DEL and UNLINK. */
    record Delete(List<Key> keys) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.DELETE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putInt(keys.size());
            keys.forEach(key -> out.putBytes(key.bytes()));
        }

        @Override
        public Reply runOn(Keyspace space) {
            long removed = 0;
            for (Key key : keys) {
                if (space.remove(key)) {
                    space.notify("del", key);
                    removed++;
                }
            }
            return Reply.of(removed);
        }
    }

    /** INCR, DECR, INCRBY and DECRBY. */
    record Add(Key key, long delta) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.ADD;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(delta);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            OptionalLong before = old == null ? OptionalLong.of(0) : Integers.parse(old.value());
            if (before.isEmpty()) {
                return Reply.failure(Integers.NOT_AN_INTEGER);
            }
            long after = before.getAsLong() + delta;
            if (((before.getAsLong() ^ after) & (delta ^ after)) < 0) {
                return Reply.failure("ERR increment or decrement would overflow");
            }
            Payload value = Payload.of(Long.toString(after));
            space.put(
                    key,
                    old == null ? new StoredValue(value, StoredValue.NEVER) : old.withValue(value));
            space.notify("incrby", key);
            return Reply.of(after);
        }
    }

    /** APPEND. */
    record Append(Key key, Payload tail) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.APPEND;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putBytes(tail);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = Objects.requireNonNullElse(space.find(key), StoredValue.EMPTY);
            if (old.value().size() > KvStore.MAX_VALUE_BYTES - tail.size()) {
                return Reply.failure(KvStore.TOO_LONG);
            }
            StoredValue longer = old.withTail(tail);
            space.put(key, longer);
            space.notify("append", key);
            return Reply.of(longer.value().size());
        }
    }

    /** EXPIRE and PEXPIRE. A lifetime of 0 or less deletes the key. */
    record Expire(Key key, long lifetimeMillis) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.EXPIRE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(lifetimeMillis);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            if (old != null) {
                space.put(
                        key,
                        old.withDeadline(
                                StoredValue.deadlineAfter(space.nowMillis(), lifetimeMillis)));
                space.notify(lifetimeMillis > 0 ? "expire" : "del", key);
            }
            return Reply.of(old != null);
        }
    }

    /** PERSIST. */
    record Persist(Key key) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.PERSIST;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            if (old == null || !old.isVolatile()) {
                return Reply.of(false);
            }
            space.put(key, old.withDeadline(StoredValue.NEVER));
            space.notify("persist", key);
            return Reply.of(true);
        }
    }

    /** CAS: sets the key if its value equals {@code old}, and keeps its deadline. */
    record CompareAndSet(Key key, Payload old, Payload value) implements Write {
        @Override
        public OperationCode code() {
            return OperationCode.COMPARE_AND_SET;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putBytes(old).putBytes(value);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue found = space.find(key);
            if (found == null || !found.value().equals(old)) {
                return Reply.of(false);
            }
            space.put(key, found.withValue(value));
            space.notify("set", key);
            return Reply.of(true);
        }
    }

    /**
     * Sets {@code notify-keyspace-events}.
     *
     * @param fromOption whether the value comes from a startup option instead of CONFIG SET
     */
    record SelectEvents(EventClasses classes, boolean fromOption) implements Write {
        static SelectEvents read(WireReader in) {
            return new SelectEvents(new EventClasses(in.readInt()), in.readByte() != 0);
        }

        @Override
        public OperationCode code() {
            return OperationCode.SELECT_EVENTS;
        }

        @Override
        public int version() {
            return 2;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putInt(classes.bits()).putByte(fromOption ? 1 : 0);
        }

        @Override
        public Reply runOn(Keyspace space) {
            if (fromOption) {
                space.notifier().setFromOption(classes);
            } else {
                space.notifier().set(classes);
            }
            return Reply.ok();
        }
    }
}
