package dev.lockstep.raft.message;

/** Validates the terms and indexes in messages. */
final class Terms {
    private Terms() {}

    static void check(long term) {
        if (term < 1) {
            throw new IllegalArgumentException("term must be at least 1: " + term);
        }
    }

    static void checkIndex(String name, long index) {
        if (index < 0) {
            throw new IllegalArgumentException(name + " must not be negative: " + index);
        }
    }
}
