package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;

/**
 * Charges connections and their partial, queued and unanswered requests to the host's budget. All
 * requests share one account, so they take at most half of the memory for incoming messages, and
 * peers keep the rest. Thread-safe.
 */
public final class RequestMemory {
    public static final String FULL =
            "OVERLOADED nothing was done: pending requests have reached the memory limit";

    /** The heap of an idle connection's channel, handlers and session. */
    private static final int CONNECTION_BYTES = 2048;

    private final MemoryBudget budget;
    private final MemoryBudget.Account requests;
    private final MemoryBudget.Account connections;

    public RequestMemory(MemoryBudget budget) {
        this.budget = budget;
        this.requests = budget.account(MemoryUse.INCOMING);
        this.connections = budget.account(MemoryUse.INCOMING);
    }

    /** Returns the number of connections that fit into a quarter of the budget. */
    public long maxConnections() {
        return budget.limitBytes() / 4 / CONNECTION_BYTES;
    }

    /** Charges new connections; a negative count releases closed ones. */
    public void addConnections(int count) {
        add(connections, (long) count * CONNECTION_BYTES);
    }

    /** Returns whether new requests must be refused. */
    public boolean isFull() {
        return !requests.fits(1);
    }

    /**
     * Returns the error for a client that is refused because memory is full. It is {@link #FULL}
     * only if a retry can succeed once the other clients' requests are gone.
     *
     * @param clientBytes what the client would hold with the refused request
     */
    public String refusal(long clientBytes) {
        // Requests get half of the budget's shared half. An idle node keeps its cache and events.
        long kept = budget.usedBytes(MemoryUse.CACHE) + budget.usedBytes(MemoryUse.EVENTS);
        long limit = Math.max(budget.limitBytes() / 32, budget.limitBytes() / 2 - kept) / 2;
        return clientBytes <= limit
                ? FULL
                : "ERR this connection's request, transaction and subscriptions exceed the memory"
                        + " for one client ("
                        + limit
                        + " bytes); send less at once, or raise --memory-bytes";
    }

    /** Returns whether clients should wait for their replies before more is read from them. */
    public boolean isShort() {
        return !requests.fits(requests.bytes());
    }

    /** Returns the memory of all requests. */
    public long usedBytes() {
        return requests.bytes();
    }

    private static void add(MemoryBudget.Account account, long bytes) {
        if (bytes > 0) {
            account.charge(bytes);
        } else {
            account.release(-bytes);
        }
    }

    /** One client's share of the budget. Not thread-safe. */
    public final class Share {
        private long bytes;

        /** Sets the number of bytes that this share uses. */
        public void set(long now) {
            if (now != bytes) {
                add(requests, now - bytes);
                bytes = now;
            }
        }
    }
}
