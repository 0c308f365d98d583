package dev.lockstep.raft.storage.format;

/** The types of log record. The codes are stored on disk and never change. */
public enum RecordKind {
    /** Declares a replica and summarizes its log. */
    REPLICA(1),
    /** The group's bootstrap record. */
    FOUNDING(2),
    /** Term and vote. */
    HARD_STATE(3),
    /** Drops the entries at and after an index. */
    TRUNCATE(4),
    /** A log entry. If the log already has its position, this copy replaces the original. */
    ENTRY(5),
    /** Ends the checkpoint at the start of a segment. */
    CHECKPOINT_END(6),
    /** Drops the entries up to and including a position, which becomes the log's base. */
    BASE(7),
    /** Keeps the key of a group whose replica was lost or removed. */
    LOST(8);

    private static final RecordKind[] BY_CODE = {
        null, REPLICA, FOUNDING, HARD_STATE, TRUNCATE, ENTRY, CHECKPOINT_END, BASE, LOST
    };

    private final byte code;

    RecordKind(int code) {
        this.code = (byte) code;
    }

    public byte code() {
        return code;
    }

    static RecordKind ofCode(int code) throws CorruptDataException {
        if (code < 1 || code >= BY_CODE.length) {
            throw new CorruptDataException("record kind " + code + " is unknown");
        }
        return BY_CODE[code];
    }
}
