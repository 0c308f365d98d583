package dev.lockstep.raft.harness.coordination;

import static dev.lockstep.raft.harness.coordination.LockScenario.ACQUIRE_TIMEOUT;
import static dev.lockstep.raft.harness.coordination.LockScenario.FINAL_ACQUIRE_TIMEOUT;
import static dev.lockstep.raft.harness.coordination.LockScenario.LEASE_TTL;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedLong;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds a lock while it floods the group with asynchronous writes and blocks its own callbacks. The
 * writes go to a counter, because a map's events would displace those of the watch workload.
 */
final class OverloadedClient {
    private static final long OVERLOAD_NANOS = 2 * LEASE_TTL.toNanos();

    /** Leaves the callbacks blocked for longer than a TTL. */
    private static final long UNBLOCKED_NANOS = OVERLOAD_NANOS / 3;

    /** Far more than the client can have in flight. */
    private static final int FIRST_BURST_WRITES = 150_000;

    private static final int BURST_WRITES = 1_000;
    private static final long BURST_INTERVAL_MILLIS = 50;

    private final ScenarioClient client;
    private final Executor callbacks;
    private final DistributedLong counter;
    private final LeaseProbe lease;
    private final AtomicLong inFlight = new AtomicLong();
    private final AtomicLong succeeded = new AtomicLong();
    private final Thread writer = Thread.currentThread();
    private volatile CompletableFuture<Void> callbacksResumed =
            CompletableFuture.completedFuture(null);

    private OverloadedClient(ScenarioClient client, Executor callbacks, Coordination coordination) {
        this.client = client;
        this.callbacks = callbacks;
        counter = coordination.atomicLong(LeaseCheck.OVERLOAD);
        lease = new LeaseProbe(client, coordination);
    }

    static void run(ScenarioClient client) throws InterruptedException {
        ExecutorService callbacks = Executors.newSingleThreadExecutor();
        try (RaftClient remote =
                        CoordinationApplication.clientBuilder(client).callbacks(callbacks).build();
                Coordination coordination =
                        Coordination.builder()
                                .leaseTtl(LEASE_TTL)
                                .connect(remote.group(CoordinationServer.GROUP))) {
            new OverloadedClient(client, callbacks, coordination).overloadRepeatedly();
        } finally {
            callbacks.shutdown();
        }
    }

    private void overloadRepeatedly() throws InterruptedException {
        while (client.awaitTurn()) {
            if (lease.checkOrReplace(ACQUIRE_TIMEOUT) && inFlight.get() == 0) {
                overload(client::mustStop);
            }
        }
        // The time between faults is too short for a whole overload, so one follows the last.
        // On a starved machine, a new lease can be lost before its first check.
        long deadlineNanos = client.now() + FINAL_ACQUIRE_TIMEOUT.toNanos();
        while (!lease.checkOrReplace(ACQUIRE_TIMEOUT)) {
            if (client.now() >= deadlineNanos) {
                throw new IllegalStateException(
                        "the overloaded client got no lock after the last fault");
            }
        }
        overload(() -> false);
        if (succeeded.get() == 0) {
            throw new IllegalStateException("no write of the overloaded client succeeded");
        }
    }

    private void overload(BooleanSupplier stop) throws InterruptedException {
        long start = client.now();
        long sent = 0;
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        try {
            boolean blocking = false;
            while (client.now() - start < OVERLOAD_NANOS) {
                if (stop.getAsBoolean()) {
                    return;
                }
                if (!blocking && client.now() - start > UNBLOCKED_NANOS) {
                    blocking = true;
                    blockCallbacks(unblocked);
                }
                int writes = sent == 0 ? FIRST_BURST_WRITES : BURST_WRITES;
                burst(writes);
                sent += writes;
                Thread.sleep(BURST_INTERVAL_MILLIS);
                lease.check();
            }
        } finally {
            unblocked.complete(null);
        }
        client.record(
                Request.of(LockScenario.NAME, "lease", LeaseCheck.OVERLOAD),
                Response.ok(Long.toString(sent)),
                start);
    }

    /** Occupies the remote client's executor, and the callback thread once a write completes. */
    private void blockCallbacks(CompletableFuture<Void> until) {
        callbacksResumed = until;
        callbacks.execute(until::join);
    }

    private void burst(int writes) {
        inFlight.addAndGet(writes);
        for (int i = 0; i < writes; i++) {
            CompletableFuture<?> unused =
                    counter.addAndGetAsync(1).whenComplete((value, failure) -> completed(failure));
        }
    }

    private void completed(@Nullable Throwable failure) {
        succeeded.addAndGet(failure == null ? 1 : 0);
        inFlight.decrementAndGet();
        // A future that is already complete runs its callback on the writing thread.
        if (!Thread.currentThread().equals(writer)) {
            callbacksResumed.join();
        }
    }
}
