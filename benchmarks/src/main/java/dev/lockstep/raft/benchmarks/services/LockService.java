package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.Subscription;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Handles 20 orders per second, each with a lock, a key and watches under a new name. Two clients
 * each take an order's lock, write its key and wait for their watch; the second deletes the key.
 * Every 2.5 s, one lock's stage and one watch's listener block for 300 ms.
 */
final class LockService implements Service {
    private static final String ORDERS = "orders";
    private static final String DONE = "done";
    private static final String SUMMARY = "%d done, %d open";
    private static final String VALUE = "x".repeat(200);
    private static final int SLOW_EVERY = 100;
    private static final int SLOW_MILLIS = 300;

    @Override
    public Replica open(RaftHost host, Path directory, boolean joins) {
        Coordination member = joins ? Coordination.builder().join(host) : Coordination.open(host);
        return new Replica() {
            @Override
            public String summary() {
                return SUMMARY.formatted(
                        member.atomicLong(DONE).get(),
                        member.map(ORDERS).list("").entries().size());
            }

            @Override
            public void close() {
                member.close();
            }
        };
    }

    @Override
    public Workload connect(RaftClient client, Calls calls) {
        List<Coordination> clients =
                Stream.generate(
                                () ->
                                        Coordination.connect(
                                                client.group(Coordination.DEFAULT_GROUP)))
                        .limit(2)
                        .toList();
        clients.forEach(each -> each.lock("start").acquireAsync().join().close());
        return new Workload() {
            @Override
            public int tasksPerSecond() {
                return 40;
            }

            @Override
            public void run(int task) {
                Coordination own = clients.get(task % 2);
                String name = "order/" + task / 2 + "/";
                Permit permit =
                        calls.make(
                                name.length(),
                                () ->
                                        own.lock(name)
                                                .acquireAsync()
                                                .whenComplete(
                                                        (held, failure) ->
                                                                blockIf(task % SLOW_EVERY == 0)));
                try {
                    update(own, name, task % SLOW_EVERY == SLOW_EVERY / 2 + 1, calls);
                    calls.check(permit.isHeld(), "a lock was lost");
                } finally {
                    calls.make(name.length(), permit::releaseAsync);
                }
            }

            @Override
            public String expectedSummary(int tasks) {
                return SUMMARY.formatted(tasks / 2, tasks % 2);
            }
        };
    }

    /**
     * Updates a key under the lock. If both clients held the lock at once, neither would see the
     * other's key and delete it.
     */
    private static void update(Coordination client, String key, boolean slow, Calls calls) {
        DistributedMap orders = client.map(ORDERS);
        Listing before = calls.make(0, () -> orders.listAsync(key));
        CompletableFuture<Long> notified = new CompletableFuture<>();
        Subscription watch =
                orders.watch(
                        key,
                        before.revision(),
                        change -> {
                            blockIf(slow);
                            notified.complete(change.revision());
                        });
        try (watch) {
            long written =
                    calls.makeBlocking(key.length() + VALUE.length(), () -> orders.put(key, VALUE));
            calls.check(
                    calls.make(0, () -> notified) == written, "a watch reported another revision");
        }
        if (!before.entries().isEmpty()) {
            calls.makeBlocking(key.length(), () -> orders.delete(key));
            calls.makeBlocking(DONE.length(), () -> client.atomicLong(DONE).incrementAndGet());
        }
    }

    private static void blockIf(boolean slow) {
        if (slow) {
            try {
                Thread.sleep(SLOW_MILLIS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
