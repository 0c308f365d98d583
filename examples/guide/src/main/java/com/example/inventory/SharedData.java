package com.example.inventory;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedCountDownLatch;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Inspector;
import dev.lockstep.raft.coordination.RateLimiter;
import dev.lockstep.raft.coordination.inspect.LatchInfo;
import dev.lockstep.raft.coordination.inspect.Page;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Registration;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The samples of the map and counter guides. */
final class SharedData {
    private SharedData() {}

    static String configure(Coordination coordination) {
        DistributedMap config = coordination.map("config");
        config.put("db/pool-size", "20");
        String poolSize = config.get("db/pool-size").map(KeyValue::text).orElse("10");
        return poolSize;
    }

    static Registration register(Coordination coordination) {
        DistributedMap services = coordination.map("services");
        Registration instance =
                services.register("orders/1", "orders-1:8080", Duration.ofSeconds(10));
        return instance;
    }

    static Subscription discover(
            Coordination coordination, AtomicReference<Map<String, String>> addresses) {
        DistributedMap services = coordination.map("services");
        Subscription discovery = services.observe("orders/", all -> addresses.set(all.texts()));
        return discovery;
    }

    static boolean failOver(DistributedMap config) {
        KeyValue primary = config.get("db/primary").orElseThrow();
        Transaction failover =
                Transaction.when(Compare.revision("db/primary", primary.modRevision()))
                        .then(Write.put("db/primary", "db-2"), Write.delete("db/standby"));
        boolean switched = config.commit(failover).succeeded();
        return switched;
    }

    static boolean deploy(DistributedMap config, FencedLock lock) {
        Transaction replace =
                Transaction.when(Compare.lockHeld("deploy", lock.token()))
                        .then(Write.deletePrefix("routes/"), Write.put("routes/orders", "v2"));
        return config.commit(replace).succeeded();
    }

    static Subscription follow(
            DistributedMap config, Map<String, String> copy, Consumer<MapChange> update) {
        Listing current = config.list("db/");
        copy.keySet().retainAll(current.texts().keySet());
        copy.putAll(current.texts());
        Subscription watch = config.watch("db/", current.revision(), update);
        return watch;
    }

    static Subscription resume(
            DistributedMap config,
            long savedRevision,
            Consumer<MapChange> work,
            LongConsumer saveRevision) {
        Consumer<MapChange> listener =
                change -> {
                    work.accept(change);
                    saveRevision.accept(change.revision());
                };
        Subscription watch = config.watch("db/", savedRevision, listener);
        return watch;
    }

    static long nextInvoice(Coordination coordination) {
        long invoice = coordination.atomicLong("invoices").incrementAndGet();
        return invoice;
    }

    static boolean awaitImport(
            Coordination coordination, int workers, Consumer<String> startWorkers, Duration timeout)
            throws InterruptedException {
        String run = "import/" + UUID.randomUUID();
        DistributedCountDownLatch loaded = coordination.countDownLatch(run);
        loaded.trySetCount(workers);
        startWorkers.accept(run); // each ends with coordination.countDownLatch(run).countDown()
        boolean finished = loaded.await(timeout);
        return finished;
    }

    static void reportDone(Coordination coordination, String run, String worker) {
        coordination.map("done").put(run + "/" + worker, "", Duration.ofDays(1));
    }

    static Subscription whenAllDone(
            Coordination coordination, String run, int workers, CompletableFuture<Void> finished) {
        Consumer<Listing> check =
                done -> {
                    if (done.entries().size() == workers) {
                        finished.complete(null);
                    }
                };
        Subscription progress = coordination.map("done").observe(run + "/", check);
        return progress;
    }

    static void deleteImports(Coordination coordination, BiConsumer<String, Integer> report) {
        Inspector inspector = coordination.inspector();
        // The arguments are a prefix, the name to start after, and a limit of up to 1,000.
        Page<LatchInfo> first = inspector.latches("import/", "", 100).join();
        first.items().forEach(latch -> report.accept(latch.name(), latch.count()));

        Page<LatchInfo> deleted;
        do {
            deleted = inspector.deleteLatches("import/", "", 1000).join();
        } while (deleted.more());
    }

    static void throttle(Coordination coordination, Runnable sendMail) {
        // Bursts of up to 20, and 100 per minute on average, over all processes.
        RateLimiter mail = coordination.rateLimiter("mail", 20, 100, Duration.ofMinutes(1));
        if (mail.tryAcquire()) {
            sendMail.run();
        }
    }
}
