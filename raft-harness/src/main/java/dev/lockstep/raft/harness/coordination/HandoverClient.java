package dev.lockstep.raft.harness.coordination;

import static dev.lockstep.raft.harness.coordination.LockScenario.ACQUIRE_TIMEOUT;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Works under a lock through an outage of all nodes, or else while its instance is closed, and
 * records whether a waiter got the lock before the lease could have expired.
 */
final class HandoverClient {
    static final String WORK = "work";
    static final String OVERLAPPED = "overlapped";

    private static final Duration TTL = Duration.ofSeconds(6);
    private static final Duration WAITER_TTL = Duration.ofMinutes(1);

    /** Less than the TTL, because a node may lead before it opens its client port. */
    private static final long SAFE_NANOS = TimeUnit.SECONDS.toNanos(4);

    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long CLOSING_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int STEP_MILLIS = 100;

    private final ScenarioClient client;

    /** A grant or a new leader starts a whole TTL, so the lease cannot expire before this time. */
    private long safeUntilNanos;

    private HandoverClient(ScenarioClient client) {
        this.client = client;
        safeUntilNanos = client.now() + SAFE_NANOS;
    }

    static void run(ScenarioClient client) throws InterruptedException {
        try (RaftClient remote = CoordinationApplication.connect(client);
                Coordination waiter = connect(remote, WAITER_TTL)) {
            for (int round = 0; client.awaitTurn(); round++) {
                try (Coordination holder = connect(remote, TTL)) {
                    new HandoverClient(client).round(holder, waiter, "handover-" + round);
                }
            }
        }
    }

    private static Coordination connect(RaftClient remote, Duration ttl) {
        return Coordination.builder().leaseTtl(ttl).connect(remote.group(CoordinationServer.GROUP));
    }

    private void round(Coordination holder, Coordination waiter, String name)
            throws InterruptedException {
        FencedLock lock = holder.lock(name);
        if (!lock.tryLock(ACQUIRE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
            return;
        }
        long start = client.now();
        CompletableFuture<Permit> next = waiter.lock(name).acquireAsync();
        CompletableFuture<Long> granted = next.thenApply(permit -> client.now());

        boolean outage = workUntil(start + OPEN_NANOS);
        if (!outage) {
            // A thread that closes its own instance gives its locks up.
            new Thread(holder::close, "handover-close").start();
            workUntil(client.now() + CLOSING_NANOS);
        }
        boolean overlapped =
                granted.exceptionally(failure -> Long.MAX_VALUE).getNow(Long.MAX_VALUE)
                        < safeUntilNanos;
        client.record(
                Request.of(LockScenario.NAME, name, WORK, outage ? "outage" : "shutdown"),
                Response.ok(overlapped ? OVERLAPPED : "alone"),
                start);

        if (!next.cancel(false)) {
            CompletableFuture<Void> unused = next.thenCompose(Permit::releaseAsync);
        }
        try {
            lock.unlock();
        } catch (LockLostException expected) {
            // Closing and a long outage both end the hold.
        }
    }

    /** Works longer if all nodes are down meanwhile, and returns whether they were. */
    private boolean workUntil(long endNanos) throws InterruptedException {
        boolean outage = false;
        while (client.now() < (outage ? safeUntilNanos : endNanos)) {
            long probeNanos = client.now();
            if (client.nodes().stream().allMatch(HandoverClient::isDown)
                    && client.now() < safeUntilNanos) {
                outage = true;
                safeUntilNanos = probeNanos + SAFE_NANOS;
            }
            Thread.sleep(STEP_MILLIS);
        }
        return outage;
    }

    private static boolean isDown(InetSocketAddress node) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(node, STEP_MILLIS);
            return false;
        } catch (IOException e) {
            return e instanceof ConnectException;
        }
    }
}
