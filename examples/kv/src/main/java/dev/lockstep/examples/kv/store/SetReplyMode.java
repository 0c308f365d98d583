package dev.lockstep.examples.kv.store;

/** The kind of reply to a set operation. The codes are stored in the log and must not change. */
public enum SetReplyMode {
    /** OK, or nil if the condition was not met. */
    OK(0),
    /** The previous value, or nil. */
    OLD_VALUE(1),
    /** 1, or 0 if the condition was not met. */
    COUNT(2);

    private final int code;

    SetReplyMode(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static SetReplyMode ofCode(int code) {
        for (SetReplyMode each : values()) {
            if (each.code == code) {
                return each;
            }
        }
        throw new IllegalArgumentException(
                "reply mode " + code + " is unknown to this version of the server");
    }
}
