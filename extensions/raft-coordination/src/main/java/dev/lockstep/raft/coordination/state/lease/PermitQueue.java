package dev.lockstep.raft.coordination.state.lease;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The holders and waiters of one name, in order of arrival. */
public final class PermitQueue {
    private final int capacity;
    private final Map<Ticket, Long> holders = new LinkedHashMap<>();
    private final Set<Ticket> waiters = new LinkedHashSet<>();
    private int held;

    /** A request with its identity. */
    public record Ticket(long lease, long sequence, PermitRequest request) {
        public static Ticket read(DataInputStream in) throws IOException {
            return new Ticket(in.readLong(), in.readLong(), PermitRequest.read(in));
        }

        void write(DataOutputStream out) throws IOException {
            out.writeLong(lease);
            out.writeLong(sequence);
            request.write(out);
        }
    }

    PermitQueue(int capacity) {
        this.capacity = capacity;
    }

    public int capacity() {
        return capacity;
    }

    boolean isEmpty() {
        return holders.isEmpty() && waiters.isEmpty();
    }

    /** Returns a view of the holders and their tokens, oldest first. */
    public Map<Ticket, Long> holders() {
        return Collections.unmodifiableMap(holders);
    }

    /** Returns a view of the waiters, in the order in which they will be served. */
    public Collection<Ticket> waiters() {
        return Collections.unmodifiableSet(waiters);
    }

    @Nullable PermitRequest heldWith(long token) {
        for (Map.Entry<Ticket, Long> holder : holders.entrySet()) {
            if (holder.getValue() == token) {
                return holder.getKey().request();
            }
        }
        return null;
    }

    boolean admits(Ticket ticket) {
        return waiters.isEmpty() && fits(ticket);
    }

    private boolean fits(Ticket ticket) {
        return ticket.request().count() <= capacity - held;
    }

    public long token(Ticket ticket) {
        return holders.getOrDefault(ticket, PermitTable.QUEUED);
    }

    void add(Ticket ticket, long token) {
        if (token == PermitTable.QUEUED) {
            waiters.add(ticket);
        } else {
            holders.put(ticket, token);
            held += ticket.request().count();
        }
    }

    void remove(Ticket ticket) {
        if (holders.remove(ticket) != null) {
            held -= ticket.request().count();
        }
        waiters.remove(ticket);
    }

    /** Removes and returns the first waiter, if enough permits are free for it. */
    @Nullable Ticket pollAdmissible() {
        if (waiters.isEmpty()) {
            return null;
        }
        Ticket first = waiters.iterator().next();
        if (!fits(first)) {
            return null;
        }
        waiters.remove(first);
        return first;
    }

    QueueStatus status() {
        if (holders.isEmpty()) {
            return QueueStatus.FREE;
        }
        Ticket first = holders.keySet().iterator().next();
        return new QueueStatus(held, token(first), first.request().label());
    }

    void copyTo(Map<Ticket, Long> tokens) {
        tokens.putAll(holders);
        waiters.forEach(ticket -> tokens.put(ticket, PermitTable.QUEUED));
    }
}
