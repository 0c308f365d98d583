package dev.lockstep.raft.harness.client;

/** The outcome of a command as seen by its client. */
public sealed interface Outcome<T> {
    /** The command took effect. */
    record Done<T>(T reply) implements Outcome<T> {}

    /** The command did not take effect and never will. */
    record NotDone<T>(String why) implements Outcome<T> {}

    /** The command may have taken effect, or may still do so. */
    record Unknown<T>(String why) implements Outcome<T> {}
}
