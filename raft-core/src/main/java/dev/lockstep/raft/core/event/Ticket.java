package dev.lockstep.raft.core.event;

import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a request.
 *
 * @param origin the replica that forwarded it, or null if it is local
 * @param id the number that its origin assigned
 */
public record Ticket(@Nullable ReplicaId origin, long id) {
    public static Ticket local(long id) {
        return new Ticket(null, id);
    }
}
