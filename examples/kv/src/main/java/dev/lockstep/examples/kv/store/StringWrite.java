package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.value.ExtendedFloat;
import dev.lockstep.examples.kv.value.Ranges;
import dev.lockstep.raft.model.Payload;
import java.util.List;

/** Writes to values, beyond the basic ones in {@link Write}. */
public sealed interface StringWrite extends Write {
    @Override
    default int version() {
        return 2;
    }

    /** Replaces the value and keeps the deadline. */
    private static void update(Keyspace space, Key key, Payload value, String event) {
        StoredValue old = space.find(key);
        space.put(
                key,
                old == null ? new StoredValue(value, StoredValue.NEVER) : old.withValue(value));
        space.notify(event, key);
    }

    /** GETDEL. */
    record GetAndDelete(Key key) implements StringWrite {

        @Override
        public OperationCode code() {
            return OperationCode.GET_AND_DELETE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            if (old == null) {
                return Reply.nil();
            }
            space.remove(key);
            space.notify("del", key);
            return new Reply.Bulk(old.value());
        }
    }

    /** MSETNX. */
    record SetAllIfAbsent(List<Pair> pairs) implements StringWrite {

        @Override
        public OperationCode code() {
            return OperationCode.SET_ALL_IF_ABSENT;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            new SetAll(pairs).writeFields(out);
        }

        @Override
        public Reply runOn(Keyspace space) {
            if (pairs.stream().anyMatch(pair -> space.find(pair.key()) != null)) {
                return Reply.of(false);
            }
            new SetAll(pairs).runOn(space);
            return Reply.of(true);
        }
    }

    /** SETRANGE. The offset is not negative. */
    record SetRange(Key key, long offset, Payload part) implements StringWrite {

        static SetRange read(WireReader in) {
            return new SetRange(in.readKey(), in.readLong(), in.readBytes());
        }

        @Override
        public OperationCode code() {
            return OperationCode.SET_RANGE;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(offset).putBytes(part);
        }

        @Override
        public Reply runOn(Keyspace space) {
            Payload old = space.valueOrEmpty(key);
            if (part.size() == 0) {
                return Reply.of(old.size());
            }
            if (offset > KvStore.MAX_VALUE_BYTES - part.size()) {
                return Reply.failure(KvStore.TOO_LONG);
            }
            Payload value = Ranges.overwrite(old, (int) offset, part);
            update(space, key, value, "setrange");
            return Reply.of(value.size());
        }
    }

    /** SETBIT. The offset lies within {@link KvStore#MAX_VALUE_BYTES}. */
    record SetBit(Key key, int offset, boolean bit) implements StringWrite {

        static SetBit read(WireReader in) {
            return new SetBit(in.readKey(), in.readInt(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.SET_BIT;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putInt(offset).putBoolean(bit);
        }

        @Override
        public Reply runOn(Keyspace space) {
            Payload old = space.valueOrEmpty(key);
            boolean oldBit = Ranges.bit(old, offset);
            if (oldBit != bit || offset / Byte.SIZE >= old.size()) {
                update(space, key, Ranges.withBit(old, offset, bit), "setbit");
            }
            return Reply.of(oldBit);
        }
    }

    /** INCRBYFLOAT. */
    record AddFloat(Key key, Payload increment) implements StringWrite {

        static AddFloat read(WireReader in) {
            return new AddFloat(in.readKey(), in.readBytes());
        }

        @Override
        public OperationCode code() {
            return OperationCode.ADD_FLOAT;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putBytes(increment);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            ExtendedFloat before =
                    old == null ? ExtendedFloat.ZERO : ExtendedFloat.parse(old.value());
            ExtendedFloat delta = ExtendedFloat.parse(increment);
            if (before == null || delta == null) {
                return Reply.failure("ERR value is not a valid float");
            }
            ExtendedFloat sum = before.plus(delta);
            if (!sum.isFinite()) {
                return Reply.failure("ERR increment would produce NaN or Infinity");
            }
            Payload value = Payload.of(sum.format());
            update(space, key, value, "incrbyfloat");
            return new Reply.Bulk(value);
        }
    }
}
