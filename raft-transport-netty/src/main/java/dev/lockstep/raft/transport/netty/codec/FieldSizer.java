package dev.lockstep.raft.transport.netty.codec;

import dev.lockstep.raft.model.Payload;

/** Computes the encoded size of fields. */
final class FieldSizer implements FieldSink {
    private long size;

    void reset() {
        size = 0;
    }

    /** Returns the bytes added since {@link #reset}. A sum of payloads may overflow an int. */
    long size() {
        return size;
    }

    @Override
    public void varint(int field, long value) {
        if (value != 0) {
            size += ofTag(field) + ofVarint(value);
        }
    }

    @Override
    public void fixed64(int field, long value) {
        if (value != 0) {
            size += ofTag(field) + Long.BYTES;
        }
    }

    @Override
    public void payload(int field, Payload value) {
        if (value.size() != 0) {
            size += ofTag(field) + ofVarint(value.size()) + value.size();
        }
    }

    @Override
    public void nested(int field, int nestedSize) {
        size += ofTag(field) + ofVarint(nestedSize);
    }

    @Override
    public void raw(Payload fields) {
        size += fields.size();
    }

    /** Adds fields that were already measured. */
    void add(int measuredBytes) {
        size += measuredBytes;
    }

    static int ofTag(int field) {
        return field < 16 ? 1 : 2;
    }

    /** Each byte holds seven bits, so a negative value takes ten bytes. */
    static int ofVarint(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }
}
