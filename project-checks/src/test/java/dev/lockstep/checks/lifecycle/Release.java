package dev.lockstep.checks.lifecycle;

/** The releases of the {@link Application}. */
enum Release {
    FIRST(1),

    /** Adds a field to the state or its rows, which no command sets yet. */
    HARMLESS(1),

    /** Adds the same field, and counts each write twice. */
    FAULTY(2),

    /** Behaves like the first release until a command enables {@link Fees}. */
    SWITCHABLE(1),

    /** Charges fees without that command, and hides the difference with a new hash version. */
    RAISED_HASH(1),

    /** Like {@link #SWITCHABLE}, but pads the old rows that it writes, and has no hash. */
    PAUSED_HASH(1);

    /** What a write adds to the count of its key. */
    final long step;

    Release(long step) {
        this.step = step;
    }
}
