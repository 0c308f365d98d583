package dev.lockstep.raft.transport.netty.codec;

import dev.lockstep.raft.model.Payload;

/**
 * Receives protobuf fields in ascending order, to measure or to write them. One description of a
 * message serves both passes, so they cannot disagree. Zeros and empty payloads are omitted, as in
 * proto3.
 */
interface FieldSink {
    /** Adds a uint64, int64, enum or bool. */
    void varint(int field, long value);

    void fixed64(int field, long value);

    void payload(int field, Payload value);

    /** Adds fields that are already encoded. */
    void raw(Payload fields);

    /** Adds the tag and length of a nested message, even an empty one. Its fields follow. */
    void nested(int field, int size);

    default void bool(int field, boolean value) {
        varint(field, value ? 1 : 0);
    }
}
