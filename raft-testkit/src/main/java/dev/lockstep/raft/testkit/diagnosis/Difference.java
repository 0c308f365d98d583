package dev.lockstep.raft.testkit.diagnosis;

import org.jspecify.annotations.Nullable;

/** The first observation in which two instances disagree. */
record Difference(String what, @Nullable Object expected, @Nullable Object actual) {
    static final String VIEW = "the compared state";
    static final String HASH = "stateHash()";
    static final String HASHER = "the hash of stateHasher()";
    static final String SNAPSHOT =
            "the snapshot (if equal states can have different bytes, use compareStates instead)";

    Finding finding(String cause, String expectedName, String actualName) {
        if (actual instanceof MachineException thrown) {
            return new Finding(
                    cause + "\n  " + actualName + ": " + thrown.getMessage(), thrown.getCause());
        }
        return new Finding(
                cause
                        + "\n  "
                        + what
                        + Values.difference(expectedName, expected, actualName, actual),
                null);
    }

    boolean isReordering() {
        return Values.isPermutation(expected, actual);
    }
}
