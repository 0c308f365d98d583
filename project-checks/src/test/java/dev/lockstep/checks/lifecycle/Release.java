package dev.lockstep.checks.lifecycle;

/** The releases of the {@link Application}. */
enum Release {
    FIRST(1),

    /** Adds a field to the state or its rows, which no command sets yet. */
    HARMLESS(1),

    /** Adds the same field, and counts each write twice. */
    FAULTY(2);

    /** What a write adds to the count of its key. */
    final long step;

    Release(long step) {
        this.step = step;
    }
}
