package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.value.Condition;
import dev.lockstep.raft.model.Payload;

/**
 * Writes that set deadlines. An absolute time is stored as given and compared with log time; any
 * other counts from the timestamp of the log entry.
 */
public sealed interface ExpiryWrite extends Write {
    @Override
    default int version() {
        return 2;
    }

    /** SET with EXAT or PXAT. */
    record SetUntil(
            Key key, Payload value, Condition when, long deadlineMillis, SetReplyMode answer)
            implements ExpiryWrite {

        static SetUntil read(WireReader in) {
            return new SetUntil(
                    in.readKey(),
                    in.readBytes(),
                    Condition.ofCode(in.readByte()),
                    in.readLong(),
                    SetReplyMode.ofCode(in.readByte()));
        }

        @Override
        public OperationCode code() {
            return OperationCode.SET_UNTIL;
        }

        @Override
        public boolean mayGrow() {
            return true;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes())
                    .putBytes(value)
                    .putByte(when.code())
                    .putLong(deadlineMillis)
                    .putByte(answer.code());
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            boolean sets = when.holds(old != null);
            if (sets) {
                space.put(
                        key, new StoredValue(value, StoredValue.deadlineAfter(0, deadlineMillis)));
                space.notify("set", key);
                space.notify("expire", key);
                if (deadlineMillis <= space.nowMillis()) {
                    space.notify("expired", key);
                }
            }
            return answer.reply(sets, old);
        }
    }

    /**
     * EXPIREAT and PEXPIREAT, and EXPIRE and PEXPIRE with options.
     *
     * @param conditions a bit set of {@link #NX}, {@link #XX}, {@link #GT} and {@link #LT}
     */
    record ExpireIf(Key key, long millis, boolean absolute, int conditions) implements ExpiryWrite {
        public static final int NX = 1;
        public static final int XX = 2;
        public static final int GT = 4;
        public static final int LT = 8;

        static ExpireIf read(WireReader in) {
            return new ExpireIf(in.readKey(), in.readLong(), in.readBoolean(), in.readInt());
        }

        @Override
        public OperationCode code() {
            return OperationCode.EXPIRE_IF;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(millis).putBoolean(absolute).putInt(conditions);
        }

        @Override
        public Reply runOn(Keyspace space) {
            StoredValue old = space.find(key);
            long deadline = StoredValue.deadlineAfter(absolute ? 0 : space.nowMillis(), millis);
            if (old == null || (conditions & ~satisfied(old, deadline)) != 0) {
                return Reply.of(false);
            }
            space.put(key, old.withDeadline(deadline));
            space.notify(deadline <= space.nowMillis() ? "del" : "expire", key);
            return Reply.of(true);
        }

        private static int satisfied(StoredValue old, long deadline) {
            return (old.isVolatile() ? XX : NX)
                    | (deadline > old.deadlineMillis() ? GT : 0)
                    | (deadline < old.deadlineMillis() ? LT : 0);
        }
    }

    /** GETEX with a time. */
    record GetAndExpire(Key key, long millis, boolean absolute) implements ExpiryWrite {

        static GetAndExpire read(WireReader in) {
            return new GetAndExpire(in.readKey(), in.readLong(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.GET_AND_EXPIRE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(millis).putBoolean(absolute);
        }

        @Override
        public Reply runOn(Keyspace space) {
            Reply value = new Read.Find(key).answer(space);
            new ExpireIf(key, millis, absolute, 0).runOn(space);
            return value;
        }
    }

    /** GETEX with PERSIST. */
    record GetAndPersist(Key key) implements ExpiryWrite {

        @Override
        public OperationCode code() {
            return OperationCode.GET_AND_PERSIST;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes());
        }

        @Override
        public Reply runOn(Keyspace space) {
            new Persist(key).runOn(space);
            return new Read.Find(key).answer(space);
        }
    }
}
