package dev.lockstep.examples.kv.store;

import org.jspecify.annotations.Nullable;

/** The kind of reply to a set operation. The codes are stored in the log and must not change. */
public enum SetReplyMode {
    /** OK, or nil if the condition was not met. */
    OK(0),
    /** The previous value, or nil. */
    OLD_VALUE(1),
    /** 1, or 0 if the condition was not met. */
    COUNT(2);

    private static final SetReplyMode[] ALL = values();

    private final int code;

    SetReplyMode(int code) {
        this.code = code;
    }

    int code() {
        return code;
    }

    static SetReplyMode ofCode(int code) {
        for (SetReplyMode each : ALL) {
            if (each.code == code) {
                return each;
            }
        }
        throw new IllegalArgumentException(
                "reply mode " + code + " is unknown to this version of the server");
    }

    Reply reply(boolean sets, @Nullable StoredValue old) {
        return switch (this) {
            case OK -> sets ? Reply.ok() : Reply.nil();
            case OLD_VALUE -> old == null ? Reply.nil() : new Reply.Bulk(old.value());
            case COUNT -> Reply.of(sets);
        };
    }
}
