package dev.lockstep.raft.model;

import java.util.List;
import java.util.UUID;

/**
 * A group's bootstrap record: the initial membership that its initial voters agreed on. A replica
 * that has persisted one record refuses any other, which prevents a second bootstrap of the group.
 *
 * @param uuid a random ID generated at bootstrap, which distinguishes groups with the same name
 * @param initial the membership before the first log entry
 * @param complete whether every initial voter is known to have persisted this record. Until then no
 *     replica votes, acknowledges entries or campaigns
 */
public record Founding(UUID uuid, Membership initial, boolean complete) {
    /** Not the nil UUID, which a store that numbers its incarnations may use for the first. */
    private static final UUID UNKNOWN = new UUID(-1, -1);

    /**
     * Returns the record that a restore on several voters stores on each, before their incarnations
     * are known. The first start replaces it.
     *
     * @param backup identifies the restored data
     * @throws IllegalArgumentException if there is no voter, or one is named twice
     */
    public static Founding provisional(UUID backup, List<NodeId> voters) {
        List<ReplicaId> unknown =
                voters.stream().map(node -> new ReplicaId(node, UNKNOWN)).toList();
        return new Founding(backup, Membership.ofVoters(unknown), false);
    }

    /** Returns whether this record was made by {@link #provisional}. */
    public boolean isProvisional() {
        return !complete && isPlaceholder(initial.voters().get(0));
    }

    /** Returns whether the ID is one that a {@link #provisional} record uses for a voter. */
    public static boolean isPlaceholder(ReplicaId voter) {
        return voter.incarnation().equals(UNKNOWN);
    }

    /** Returns a copy that is marked complete. */
    public Founding completed() {
        return new Founding(uuid, initial, true);
    }

    /** Returns whether both records describe the same bootstrap, ignoring {@link #complete}. */
    public boolean sameAs(Founding other) {
        return uuid.equals(other.uuid) && initial.equals(other.initial);
    }
}
