package dev.lockstep.examples.bank;

import dev.lockstep.examples.bank.Payment.Kind;
import dev.lockstep.examples.bank.Query.ListUnfinished;
import dev.lockstep.examples.bank.Result.Page;
import dev.lockstep.examples.bank.Result.Progress;
import dev.lockstep.examples.bank.Result.Status;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.TypedClient;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resumes a shard's unfinished payments of one kind while this host leads the shard. Leadership
 * only avoids duplicate work: the ledger is safe with several workers and with stale reads.
 */
final class QueueWorker implements RaftListener {
    private static final Logger LOG = LoggerFactory.getLogger(QueueWorker.class);
    private static final int MAX_IN_FLIGHT = 1_000;

    interface Handler {
        CompletableFuture<Status> resume(Payment payment, Status status);
    }

    private final TypedClient<Request, Query, Result> shard;
    private final Kind kind;
    private final Handler handler;
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();
    private volatile boolean leader;
    private String cursor = "";

    QueueWorker(GroupClient group, Kind kind, Handler handler) {
        this.shard = group.typed(Ledger.CODECS);
        this.kind = kind;
        this.handler = handler;
    }

    @Override
    public void leadershipTaken(GroupId group, long term) {
        leader = true;
    }

    @Override
    public void leadershipLost(GroupId group, long term) {
        leader = false;
    }

    /** Starts the next page of payments. Call it periodically, from one thread at a time. */
    void poll() {
        if (!leader || inFlight.size() >= MAX_IN_FLIGHT) {
            return;
        }
        try {
            Page page = shard.query(new ListUnfinished(kind, cursor), ReadLevel.LOCAL).join();
            for (Progress next : page.payments()) {
                cursor = next.payment().key();
                if (leader && inFlight.add(cursor)) {
                    start(next);
                }
            }
            if (page.payments().size() < Ledger.PAGE_SIZE) {
                cursor = "";
            }
        } catch (RuntimeException e) {
            LOG.warn("Cannot read the {} queue; will retry", kind, e);
        }
    }

    private void start(Progress next) {
        String key = next.payment().key();
        var unused =
                CompletableFuture.completedFuture(next.payment())
                        .thenCompose(payment -> handler.resume(payment, next.status()))
                        .whenComplete(
                                (status, failure) -> {
                                    inFlight.remove(key);
                                    if (failure != null) {
                                        LOG.warn(
                                                "Will retry {}: {}",
                                                LogText.escape(key),
                                                LogText.escape(failure));
                                    }
                                });
    }
}
