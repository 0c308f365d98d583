package dev.lockstep.raft.client;

import dev.lockstep.raft.client.wire.Request;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Charges one connection's requests and responses to the host's memory budget. Each group has its
 * own account for requests, so a bulk load cannot crowd out another group's lease renewals. Runs on
 * the event loop.
 */
final class ConnectionMemory {
    /** The decoded request, its future's stages and its map entry. */
    static final int REQUEST_OVERHEAD_BYTES = 384;

    /** No further page of events is encoded while this much is unsent: one write to the socket. */
    static final int PAGE_WINDOW_BYTES = 64 << 10;

    /** How long a connection may hold responses without progress while memory is short. */
    private static final long STALL_MILLIS = 2000;

    private static final Duration RETRY_AFTER = Duration.ofMillis(10);

    private final MemoryBudget budget;
    private final ResultAccount results;

    /** Apart from the results, so that neither events nor calls can starve the other. */
    private final MemoryBudget.Account pages;

    private final Map<String, MemoryBudget.Account> requests = new HashMap<>();
    private long stalledMillis;

    ConnectionMemory(MemoryBudget budget, long maxResultBytes) {
        this.budget = budget;
        this.results = new ResultAccount(budget, maxResultBytes);
        this.pages = budget.account(MemoryUse.RESULTS);
    }

    /** Returns the account of the responses, which any thread may use. */
    ResultAccount results() {
        return results;
    }

    /**
     * Charges a request until {@link #release}. Throws {@link Overloaded} unless it is reserved.
     */
    void acquire(Request.ToGroup request, boolean reserved) {
        MemoryBudget.Account account = requests.get(request.group());
        if (account == null) {
            account = budget.account(MemoryUse.REQUESTS);
            requests.put(request.group(), account);
        }
        long bytes = weightBytes(request);
        if (reserved
                || request instanceof Request.KeepAlive
                || request instanceof Request.CloseSession) {
            account.charge(bytes);
        } else if (!account.tryCharge(bytes)) {
            throw new Overloaded(
                    "this connection's requests have used its share of the host's memory budget;"
                            + " nothing was done. Send fewer requests at once",
                    RETRY_AFTER);
        }
    }

    void release(Request.ToGroup request) {
        MemoryBudget.Account account = requests.get(request.group());
        if (account != null) {
            account.release(weightBytes(request));
        }
    }

    /** The host charges the data of a plain command or a query, and shares its array. */
    private static long weightBytes(Request request) {
        boolean shared = request instanceof Request.Propose || request instanceof Request.Read;
        return REQUEST_OVERHEAD_BYTES + (shared ? 0 : request.dataBytes());
    }

    void unsentChanged(int deltaBytes) {
        if (deltaBytes > 0) {
            results.charge(deltaBytes);
        } else {
            results.release(-deltaBytes);
            stalledMillis = 0;
        }
    }

    void unsentPagesChanged(int deltaBytes) {
        if (deltaBytes > 0) {
            pages.charge(deltaBytes);
        } else {
            pages.release(-deltaBytes);
            stalledMillis = 0;
        }
    }

    /** Returns whether a page may be encoded. As with a result, its size is not held against it. */
    boolean hasRoomForPage(long bytes) {
        return (pages.bytes() == 0 && bytes <= ResultAccount.SMALL_BYTES)
                || (pages.bytes() < PAGE_WINDOW_BYTES && pages.fits(1));
    }

    boolean hasUnsentPages() {
        return pages.bytes() > 0;
    }

    /** Advances time, and returns whether unread responses hold memory that others need. */
    boolean tickAndCheckStall(long elapsedMillis, boolean hasUnsent) {
        requests.values().removeIf(account -> account.bytes() == 0);
        stalledMillis = hasUnsent ? stalledMillis + elapsedMillis : 0;
        return stalledMillis > STALL_MILLIS && budget.freeBytes(MemoryUse.RESULTS) <= 0;
    }

    /** Releases the responses. A request stays charged until the host has finished it. */
    void close() {
        results.close();
        pages.close();
    }
}
