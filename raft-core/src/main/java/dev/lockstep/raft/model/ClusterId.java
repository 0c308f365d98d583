package dev.lockstep.raft.model;

/**
 * The name shared by all hosts of a cluster. A host refuses connections and data directories of
 * other clusters.
 *
 * @param value 1 to 64 characters from {@code A-Z a-z 0-9 . _ -}
 */
public record ClusterId(String value) {
    public ClusterId {
        Names.check("cluster id", value);
    }

    @Override
    public String toString() {
        return value;
    }
}
