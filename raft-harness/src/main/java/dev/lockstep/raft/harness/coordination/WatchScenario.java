package dev.lockstep.raft.harness.coordination;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.harness.workload.Scenario;
import dev.lockstep.raft.harness.workload.ScenarioClient;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Writers put unique values into a map while watchers record the changes that they receive. */
final class WatchScenario implements Scenario {
    static final String NAME = "watch";

    private static final String PREFIX = "key-";
    private static final int KEYS = 8;
    private static final int WRITERS = 2;
    private static final int WATCHERS = 3;
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(60);
    private static final long POLL_MILLIS = 50;

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<Script> clients() {
        Writes writes = new Writes(new CountDownLatch(WRITERS), new AtomicLong());
        return IntStream.range(0, WRITERS + WATCHERS)
                .<Script>mapToObj(number -> client -> run(client, writes, number < WRITERS))
                .toList();
    }

    @Override
    public CheckResult check(List<Call> calls) {
        return WatchCheck.check(calls);
    }

    private record Writes(CountDownLatch finished, AtomicLong lastRevision) {}

    private static void run(ScenarioClient client, Writes writes, boolean isWriter)
            throws InterruptedException {
        try (RaftClient remote = CoordinationApplication.connect(client);
                Coordination coordination =
                        Coordination.connect(remote.group(CoordinationServer.GROUP))) {
            if (isWriter) {
                write(client, coordination.map(NAME), writes);
            } else {
                watch(client, coordination.map(NAME), writes);
            }
        } finally {
            if (isWriter) {
                writes.finished().countDown();
            }
        }
    }

    private static void write(ScenarioClient client, DistributedMap map, Writes writes)
            throws InterruptedException {
        for (long number = 0; client.awaitTurn(); number++) {
            String key = PREFIX + number % KEYS;
            String value = client.id() + "-" + number;
            long start = client.now();
            Response response = Response.unknown("the client threw an exception");
            try {
                long revision = map.put(key, value);
                writes.lastRevision().accumulateAndGet(revision, Math::max);
                response = ok(revision);
            } catch (NotDone e) {
                response = Response.failed(e.toString());
            } catch (OutcomeUnknown e) {
                response = Response.unknown(e.toString());
            } finally {
                client.record(Request.of(NAME, key, "put", value), response, start);
            }
        }
    }

    private static void watch(ScenarioClient client, DistributedMap map, Writes writes)
            throws InterruptedException {
        Subscription watch = start(client, map, 0);
        while (!writes.finished().await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
            watch = restartIfCompacted(client, map, watch);
        }
        long deadlineNanos = client.now() + CATCH_UP_TIMEOUT.toNanos();
        while (watch.index() < writes.lastRevision().get() && client.now() < deadlineNanos) {
            Thread.sleep(POLL_MILLIS);
            watch = restartIfCompacted(client, map, watch);
        }
        watch.close();
    }

    private static Subscription start(
            ScenarioClient client, DistributedMap map, long afterRevision) {
        client.record(Request.of(NAME, PREFIX, "watch"), ok(afterRevision), client.now());
        return map.watch(
                PREFIX,
                afterRevision,
                change -> {
                    for (KeyValue put : change.puts()) {
                        client.record(
                                Request.of(NAME, put.key(), Request.READ, put.text()),
                                ok(change.revision()),
                                client.now());
                    }
                });
    }

    /**
     * Replicas that restart from a snapshot lack older events. Any other end of a watch is a bug.
     */
    private static Subscription restartIfCompacted(
            ScenarioClient client, DistributedMap map, Subscription watch) {
        if (!watch.ended().isDone()) {
            return watch;
        }
        Throwable cause =
                watch.ended()
                        .handle(
                                (nothing, error) ->
                                        error instanceof CompletionException
                                                ? error.getCause()
                                                : error)
                        .join();
        if (!(cause instanceof EventsCompacted)) {
            throw new IllegalStateException("a watch ended at revision " + watch.index(), cause);
        }
        long start = client.now();
        try {
            return start(client, map, map.list(PREFIX).revision());
        } catch (NotDone e) {
            client.record(Request.of(NAME, PREFIX, "watch"), Response.failed(e.toString()), start);
            return watch;
        }
    }

    private static Response ok(long revision) {
        return Response.ok(Long.toString(revision));
    }
}
