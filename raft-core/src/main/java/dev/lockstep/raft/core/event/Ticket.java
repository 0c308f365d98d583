package dev.lockstep.raft.core.event;

import dev.lockstep.raft.model.ReplicaId;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a proposal or read.
 *
 * @param origin the replica that forwarded it, or null if it is local
 * @param id the number that its origin assigned
 */
public record Ticket(@Nullable ReplicaId origin, long id) {
    /**
     * Stands for every local proposal of a host that matches effects to proposals by their order.
     * Consecutive admissions with this instance are reported in one {@link Effect.Admitted}.
     */
    public static final Ticket IN_ORDER = new Ticket(null, 0);

    public static Ticket local(long id) {
        return new Ticket(null, id);
    }
}
