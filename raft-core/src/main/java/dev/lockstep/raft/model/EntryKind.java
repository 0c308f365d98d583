package dev.lockstep.raft.model;

/** The type of a log entry. */
public enum EntryKind {
    /** A command for the state machine. */
    COMMAND(1),
    /**
     * The empty entry that a leader appends at the start of its term (§6.4). It is not passed to
     * the state machine.
     */
    NO_OP(2),
    /** A new membership (§4.1). */
    CONFIGURATION(3),
    /** Opens, keeps alive, closes or expires client sessions (§6.3). */
    SESSION(4),
    /** A state machine command that is deduplicated within its session (§6.3). */
    SESSION_COMMAND(5),
    /**
     * Asks every replica for a hash of its state at this index. With a payload, it asks for the
     * hash of a {@code StateHasher}.
     */
    COMPARE_STATE(6),
    /**
     * A placeholder in a witness's log for any entry other than a configuration. It retains only
     * the term, index and timestamp.
     */
    POSITION(7),
    /**
     * Sets the quota of the sessions. It has its own kind because versions without quotas refuse an
     * unknown kind, but skip an unknown {@link #SESSION} entry and would then run other commands.
     */
    SESSION_QUOTA(8);

    private static final EntryKind[] BY_CODE = {
        null,
        COMMAND,
        NO_OP,
        CONFIGURATION,
        SESSION,
        SESSION_COMMAND,
        COMPARE_STATE,
        POSITION,
        SESSION_QUOTA
    };

    private final byte code;

    EntryKind(int code) {
        this.code = (byte) code;
    }

    /** Returns the code used on disk and on the wire. Codes never change. */
    public byte code() {
        return code;
    }

    /**
     * Returns whether this kind is proposed, so that followers may forward it. Only the leader
     * creates the other kinds.
     */
    public boolean isForClients() {
        return this == COMMAND
                || this == SESSION
                || this == SESSION_COMMAND
                || this == SESSION_QUOTA;
    }

    /**
     * Returns the kind with the given code.
     *
     * @throws IllegalArgumentException if the code is unknown. Such an entry must not be appended,
     *     because this version cannot apply it
     */
    public static EntryKind ofCode(int code) {
        if (code < 1 || code >= BY_CODE.length) {
            throw new IllegalArgumentException(
                    "entry kind " + code + " is unknown to this version");
        }
        return BY_CODE[code];
    }
}
