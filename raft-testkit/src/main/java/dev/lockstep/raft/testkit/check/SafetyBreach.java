package dev.lockstep.raft.testkit.check;

/** Thrown when replicas violate a Raft safety property. */
public final class SafetyBreach extends AssertionError {
    private static final long serialVersionUID = 1;

    /** Creates the error with a description of the violation. */
    public SafetyBreach(String what) {
        super(what);
    }
}
