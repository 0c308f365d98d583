package dev.lockstep.raft.spi;

/** The sections of a snapshot, in file order. */
public enum SnapshotSection {
    /** Lockstep's own replicated state: client sessions and the log hash. */
    REPLICATED(1),
    /** The bytes written by {@link SnapshotSource#writeTo}. */
    APPLICATION(2);

    private final byte code;

    SnapshotSection(int code) {
        this.code = (byte) code;
    }

    /** Returns the code used on disk and on the wire. Codes never change. */
    public byte code() {
        return code;
    }
}
