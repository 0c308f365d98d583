package dev.lockstep.examples.kv.store;

/**
 * An action on the keyspace, independent of the Redis syntax that requested it. Operations are
 * stored in the log, so their behaviour must not change. New behaviour needs a new operation code.
 */
public sealed interface Operation permits MemoryLimit.Change, Transaction, Read, Write {
    OperationCode code();

    void writeFields(WireWriter out);

    /** Applies the operation to a keyspace that has advanced to the command's timestamp. */
    Reply runOn(Keyspace space);

    /** Returns the version of the store that this operation enables when it is logged. */
    default int version() {
        return 1;
    }

    /** Returns whether this operation may use more memory, and so is refused above the limit. */
    default boolean mayGrow() {
        return false;
    }

    default void writeTo(WireWriter out) {
        writeFields(out.putByte(code().code()));
    }
}
