package dev.lockstep.raft.storage;

/** Signals invalid stored bytes. A caller that knows the file and offset turns it into a fault. */
final class Damage extends Exception {
    private static final long serialVersionUID = 1;

    Damage(String what) {
        super(what, null, false, false);
    }

    /** Returns the description. Unlike {@link #getMessage}, it is never null. */
    String what() {
        return String.valueOf(getMessage());
    }
}
