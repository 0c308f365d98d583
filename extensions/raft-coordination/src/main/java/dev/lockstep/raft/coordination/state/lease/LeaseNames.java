package dev.lockstep.raft.coordination.state.lease;

import dev.lockstep.raft.coordination.state.lease.PermitQueue.Ticket;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;

/**
 * Stores the name of a lease's client as the label of a ticket in a queue of the lease's own. Every
 * version applies that command, and removes the ticket with the lease.
 */
public final class LeaseNames {
    /** The letter of the reserved queues. The lease's ID follows it. */
    public static final String QUEUE = "n";

    /** Never below a floor, and never the number of an acquisition. */
    private static final long SEQUENCE = Long.MAX_VALUE;

    private LeaseNames() {}

    /** Encodes a command that names a lease. It may be repeated. */
    public static Payload record(long lease, String client) {
        PermitRequest request = new PermitRequest(QUEUE + lease, 1, 1, client);
        return PermitTable.acquire(lease, SEQUENCE, request, 0, false);
    }

    /** Returns whether a command only {@linkplain #record names} a lease. */
    public static boolean isRecord(Payload command) {
        return command.byteAt(0) == Wire.PERMITS
                && command.byteAt(1) == PermitTable.ACQUIRE
                && Wire.decode(
                        command.from(2),
                        in -> {
                            Ticket ticket = Ticket.read(in);
                            in.skipNBytes(in.available());
                            return isName(ticket);
                        });
    }

    public static boolean isName(Ticket ticket) {
        return ticket.request().queue().startsWith(QUEUE);
    }

    /** Returns the name of a lease's client, or the empty string. */
    public static String find(PermitTable permits, long lease) {
        PermitQueue queue = permits.queues().get(QUEUE + lease);
        if (queue != null) {
            for (Ticket ticket : queue.holders().keySet()) {
                if (ticket.lease() == lease) {
                    return ticket.request().label();
                }
            }
        }
        return "";
    }
}
