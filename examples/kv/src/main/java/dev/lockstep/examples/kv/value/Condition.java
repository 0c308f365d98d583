package dev.lockstep.examples.kv.value;

/**
 * The condition under which a value is set. The codes are stored in the log and must not change.
 */
public enum Condition {
    ALWAYS(0),
    IF_ABSENT(1),
    IF_PRESENT(2);

    private static final Condition[] ALL = values();

    private final int code;

    Condition(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public boolean holds(boolean isPresent) {
        return this == ALWAYS || (this == IF_PRESENT) == isPresent;
    }

    public static Condition ofCode(int code) {
        for (Condition each : ALL) {
            if (each.code == code) {
                return each;
            }
        }
        throw new IllegalArgumentException(
                "condition " + code + " is unknown to this version of the server");
    }
}
