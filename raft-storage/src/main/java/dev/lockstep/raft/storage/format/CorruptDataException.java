package dev.lockstep.raft.storage.format;

/** Signals invalid stored bytes. A caller that knows the file and offset turns it into a fault. */
public final class CorruptDataException extends Exception {
    private static final long serialVersionUID = 1;

    public CorruptDataException(String what) {
        super(what, null, false, false);
    }

    /** Returns the description. Unlike {@link #getMessage}, it is never null. */
    public String what() {
        return String.valueOf(getMessage());
    }
}
