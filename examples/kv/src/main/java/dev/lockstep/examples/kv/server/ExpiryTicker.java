package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Request;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Frees expired keys when there are no writes. While a key is past its deadline or not yet freed,
 * the leader proposes an empty command to advance log time, at most ten times a second.
 */
final class ExpiryTicker implements AutoCloseable {
    private static final long PERIOD_MILLIS = 100;

    private final RaftGroup group;
    private final KvStore store;
    private volatile boolean inFlight;
    private @Nullable ScheduledFuture<?> timer;

    ExpiryTicker(RaftGroup group, KvStore store) {
        this.group = group;
        this.store = store;
    }

    void runOn(EventLoop loop) {
        timer =
                loop.scheduleWithFixedDelay(
                        this::tick, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the next tick retries after a failure
    void tick() {
        boolean isDue =
                store.unreclaimedKeys() > 0
                        || store.counts().earliestDeadlineMillis() <= group.logTimeMillis();
        if (!isDue || inFlight || group.status().role() != Role.LEADER) {
            return;
        }
        inFlight = true;
        group.propose(new Request.Tick().toPayload())
                .whenComplete((nothing, failure) -> inFlight = false);
    }

    @Override
    public void close() {
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
