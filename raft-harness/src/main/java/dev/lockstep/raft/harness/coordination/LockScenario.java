package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.harness.workload.Scenario;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Clients contend for one lock and write to a resource that refuses stale tokens. One of them
 * regularly pauses between checking that it holds the lock and writing. Further clients use a
 * read-write lock, and one overloads itself. All of them report lost leases. The last works through
 * outages and shutdowns.
 */
final class LockScenario implements Scenario {
    static final String NAME = "lock";
    static final Duration LEASE_TTL = Duration.ofSeconds(2);
    static final Duration ACQUIRE_TIMEOUT = Duration.ofSeconds(3);
    static final Duration FINAL_ACQUIRE_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration PAUSE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration FINAL_PAUSE_TIMEOUT = Duration.ofSeconds(10);
    private static final long POLL_MILLIS = 50;
    private static final int CLIENTS = 4;
    private static final int READ_WRITE_CLIENTS = 3;

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<Script> clients() {
        Resource resource = new Resource();
        List<Script> scripts = new ArrayList<>();
        scripts.add(client -> contend(client, resource, true));
        scripts.addAll(
                Collections.nCopies(CLIENTS - 1, client -> contend(client, resource, false)));
        scripts.addAll(Collections.nCopies(READ_WRITE_CLIENTS, ReadWriteClient::run));
        scripts.add(OverloadedClient::run);
        scripts.add(HandoverClient::run);
        return withProbe(scripts);
    }

    /** The probe must outlast the clients, which keep their leases after the last fault. */
    private static List<Script> withProbe(List<Script> scripts) {
        CountDownLatch finished = new CountDownLatch(scripts.size());
        List<Script> all = new ArrayList<>();
        for (Script script : scripts) {
            all.add(
                    client -> {
                        try {
                            script.run(client);
                        } finally {
                            finished.countDown();
                        }
                    });
        }
        all.add(client -> StarvationProbe.run(client, finished));
        return all;
    }

    @Override
    public boolean recordsFaults() {
        return true;
    }

    @Override
    public CheckResult check(List<Call> calls) {
        return LockCheck.check(calls);
    }

    private static void contend(ScenarioClient client, Resource resource, boolean pauses)
            throws InterruptedException {
        PausableClient process = new PausableClient();
        try (RaftClient remote = CoordinationApplication.connect(client);
                Coordination coordination =
                        process.connect(remote.group(CoordinationServer.GROUP), LEASE_TTL)) {
            FencedLock lock = coordination.lock(NAME);
            LeaseProbe lease = new LeaseProbe(client, coordination);
            long nextPauseNanos = 0;
            while (client.awaitTurn()) {
                lease.checkOrReplace(ACQUIRE_TIMEOUT);
                try (Permit permit = acquire(client, lock, ACQUIRE_TIMEOUT)) {
                    if (permit == null || !isHeld(client, permit)) {
                        continue;
                    }
                    if (pauses && client.now() >= nextPauseNanos) {
                        pauseUntilReplaced(client, process, resource, permit.token());
                        nextPauseNanos = client.now() + PAUSE_INTERVAL.toNanos();
                    }
                    resource.write(client, permit.token());
                    isHeld(client, permit);
                }
            }
            // Another workload's progress must not hide a lock that is stuck.
            try (Permit permit = acquire(client, lock, FINAL_ACQUIRE_TIMEOUT)) {
                if (permit == null) {
                    throw new IllegalStateException(
                            "the lock stayed unavailable after the last fault");
                }
                resource.write(client, permit.token());
            }
            lease.check();
        }
    }

    private static @Nullable Permit acquire(
            ScenarioClient client, FencedLock lock, Duration timeout) throws InterruptedException {
        long start = client.now();
        Permit permit = lock.tryAcquire(timeout).orElse(null);
        client.record(
                Request.of(NAME, NAME, "acquire"),
                permit == null
                        ? Response.failed("timed out")
                        : Response.ok(Long.toString(permit.token())),
                start);
        return permit;
    }

    private static boolean isHeld(ScenarioClient client, Permit permit) {
        long start = client.now();
        boolean held = permit.isHeld();
        client.record(
                request(Request.READ, permit.token()), Response.ok(held ? "held" : "lost"), start);
        return held;
    }

    private static void pauseUntilReplaced(
            ScenarioClient client, PausableClient process, Resource resource, long token)
            throws InterruptedException {
        long start = client.now();
        process.pause();
        try {
            while (client.awaitTurn()) {
                if (resource.isStale(token)) {
                    return;
                }
            }
            // Elections extend the lease, so it can outlast a short run. The check needs one
            // fenced write, which the other clients' final writes make possible.
            long deadlineNanos = client.now() + FINAL_PAUSE_TIMEOUT.toNanos();
            while (!resource.hasFenced()
                    && !resource.isStale(token)
                    && client.now() < deadlineNanos) {
                Thread.sleep(POLL_MILLIS);
            }
        } finally {
            process.resume();
            client.record(Request.of(NAME, NAME, LeaseCheck.PAUSE), Response.ok(""), start);
        }
    }

    private static Request request(String function, long token) {
        return Request.of(NAME, NAME, function, Long.toString(token));
    }

    /** Stands for a database that remembers the highest token. It records writes in their order. */
    private static final class Resource {
        private long highestToken;
        private boolean fenced;

        synchronized boolean hasFenced() {
            return fenced;
        }

        synchronized boolean isStale(long token) {
            return token < highestToken;
        }

        synchronized void write(ScenarioClient client, long token) {
            client.record(
                    request("write", token),
                    Response.ok(isStale(token) ? "fenced" : "accepted"),
                    client.now());
            fenced |= isStale(token);
            highestToken = Math.max(highestToken, token);
        }
    }
}
