package dev.lockstep.raft.harness.coordination;

import static dev.lockstep.raft.harness.coordination.LockScenario.ACQUIRE_TIMEOUT;
import static dev.lockstep.raft.harness.coordination.LockScenario.FINAL_ACQUIRE_TIMEOUT;
import static dev.lockstep.raft.harness.coordination.LockScenario.LEASE_TTL;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.FencedReadWriteLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Takes a read-write lock in turn to read, to write, and to write and then downgrade. */
final class ReadWriteClient {
    private static final String KEY = "read-write";

    private final ScenarioClient client;
    private final FencedReadWriteLock lock;

    private ReadWriteClient(ScenarioClient client, FencedReadWriteLock lock) {
        this.client = client;
        this.lock = lock;
    }

    static void run(ScenarioClient client) throws InterruptedException {
        try (RaftClient remote = CoordinationApplication.connect(client);
                Coordination coordination =
                        Coordination.builder()
                                .leaseTtl(LEASE_TTL)
                                .connect(remote.group(CoordinationServer.GROUP))) {
            LeaseProbe lease = new LeaseProbe(client, coordination);
            ReadWriteClient user = new ReadWriteClient(client, coordination.readWriteLock(KEY));
            for (long turn = client.id(); client.awaitTurn(); turn++) {
                lease.checkOrReplace(ACQUIRE_TIMEOUT);
                user.use(turn % 5 < 3 ? "read" : "write", turn % 5 == 4, ACQUIRE_TIMEOUT);
            }
            if (!user.use("write", false, FINAL_ACQUIRE_TIMEOUT)) {
                throw new IllegalStateException(
                        "the read-write lock stayed unavailable after the last fault");
            }
            lease.check();
        }
    }

    /** Returns false if the lock was not granted in time. */
    private boolean use(String mode, boolean downgrade, Duration timeout)
            throws InterruptedException {
        Request acquire = Request.of(LockScenario.NAME, KEY, "acquire-" + mode);
        long start = client.now();
        if (!half(mode).tryLock(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
            client.record(acquire, Response.failed("timed out"), start);
            return false;
        }
        try {
            long token = half(mode).token();
            client.record(acquire, Response.ok(Long.toString(token)), start);
            hold(mode, token);
            if (downgrade) {
                lock.readLock().lock();
                lock.writeLock().unlock();
                hold("read", token);
            }
        } catch (LockLostException e) {
            // The lease probe records the loss.
        } finally {
            unlockIfOwed(lock.writeLock());
            unlockIfOwed(lock.readLock());
        }
        return true;
    }

    /** Gives other clients a turn in which they could wrongly acquire, then checks the hold. */
    private void hold(String mode, long token) throws InterruptedException {
        client.awaitTurn();
        long start = client.now();
        client.record(
                Request.of(LockScenario.NAME, KEY, "holds-" + mode, Long.toString(token)),
                Response.ok(half(mode).isHeldByCurrentThread() ? "held" : "lost"),
                start);
    }

    private FencedLock half(String mode) {
        return mode.equals("read") ? lock.readLock() : lock.writeLock();
    }

    private static void unlockIfOwed(FencedLock half) {
        try {
            if (half.getHoldCount() > 0) {
                half.unlock();
            }
        } catch (LockLostException e) {
            // The lease probe records the loss.
        }
    }
}
