package dev.lockstep.raft.runtime.backup;

import dev.lockstep.raft.core.history.Lineage;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.RecoveredReplica;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Links a recovered group to the survivor's store, whose notes the storage tool cannot rewrite. The
 * first half of the group's new UUID is random, or names its {@link Lineage}. The XOR of its halves
 * equals that of the incarnation in the notes.
 */
public final class RecoveredHistory {
    private RecoveredHistory() {}

    /** Returns a new UUID for a group that is recovered from this replica. */
    public static UUID newUuid(RecoveredReplica survivor) {
        return linked(survivor, fold(UUID.randomUUID()));
    }

    /**
     * Returns a UUID like {@link #newUuid}, for a history that {@link #succeeds} the survivor's.
     */
    public static UUID successorUuid(RecoveredReplica survivor) {
        UUID history = Objects.requireNonNull(survivor.founding()).uuid();
        return linked(survivor, Lineage.next(history, fold(UUID.randomUUID())));
    }

    /** Returns the UUID of a history that {@link #succeeds} another, and has none of its stores. */
    public static UUID restoredUuid(UUID history) {
        return Lineage.restored(history, fold(UUID.randomUUID()));
    }

    /** Returns whether {@code later} was recovered from {@code earlier} within their cluster. */
    public static boolean succeeds(UUID later, UUID earlier) {
        return Lineage.succeeds(later, earlier);
    }

    private static UUID linked(RecoveredReplica survivor, long firstHalf) {
        Founding founding = survivor.founding();
        // The result of an earlier recovery that never ran still has its predecessor's notes.
        UUID link =
                founding != null && neverLed(survivor, founding)
                        ? founding.uuid()
                        : survivor.id().incarnation();
        return new UUID(firstHalf, firstHalf ^ fold(link));
    }

    private static boolean neverLed(RecoveredReplica replica, Founding founding) {
        return replica.hardState().vote() == null
                && replica.configurations().stream()
                        .anyMatch(entry -> entry.term() == replica.hardState().term())
                && founding.initial().replicas().equals(List.of(replica.id()))
                && founding.initial().equals(replica.membership());
    }

    /** Returns whether the group with this UUID was recovered from that incarnation. */
    public static boolean continues(UUID history, UUID incarnation) {
        return fold(history) == fold(incarnation);
    }

    private static long fold(UUID uuid) {
        return uuid.getMostSignificantBits() ^ uuid.getLeastSignificantBits();
    }
}
