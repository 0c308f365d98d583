package dev.lockstep.compatibility;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.RateLimiter;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.GroupClient;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** A remote client that creates, describes and releases one of each structure under a name. */
class CoordinationClient {
    /** Outlasts a test, so that only lost state can end a lease. */
    static final Duration TTL = Duration.ofHours(1);

    final Coordination coordination;
    private final GroupClient counter;
    private final Map<String, Held> held = new HashMap<>();

    private record Queue(Permit holder, CompletableFuture<Permit> waiter) {
        static Queue of(Supplier<CompletableFuture<Permit>> acquire) {
            return new Queue(acquire.get().join(), acquire.get());
        }

        boolean handOver() {
            boolean waited = holder.isHeld() && !waiter.isDone();
            holder.releaseAsync().join();
            return waited && waiter.join().token() > holder.token();
        }
    }

    private record Held(List<Queue> queues, Lease lease) {}

    CoordinationClient(RaftClient client) {
        coordination =
                Coordination.builder()
                        .leaseTtl(TTL)
                        .connect(client.group(Coordination.DEFAULT_GROUP));
        counter = client.group(Counter.GROUP);
    }

    /** Takes the cluster's name and its seeds, and answers requests on standard input. */
    static void serve(String[] arguments, Function<RaftClient, CoordinationClient> factory)
            throws IOException {
        try (RaftClient remote =
                RaftClient.builder()
                        .cluster(arguments[0])
                        .seeds(arguments[1].split(",", -1))
                        .timeout(Duration.ofMinutes(1))
                        .build()) {
            CoordinationClient client = factory.apply(remote);
            Requests.serve(words -> client.answer(words[0], words[1]));
        }
    }

    private String answer(String request, String name) {
        return switch (request) {
            case "create" -> create(name);
            case "describe" -> describe(name);
            case "release" -> release(name);
            default -> throw new IllegalArgumentException("unknown request " + request);
        };
    }

    String create(String name) {
        List<Queue> queues =
                List.of(
                        Queue.of(() -> coordination.lock(name).acquireAsync()),
                        Queue.of(() -> coordination.election(name).campaign("candidate")),
                        Queue.of(() -> coordination.semaphore(name, 3).acquireAsync(2)));
        coordination.atomicLong(name).set(40);
        coordination.atomicLong(name).addAndGet(2);
        limiter(name).tryAcquire(3);

        SessionId session = counter.openSession().join().id();
        Lease lease = coordination.lease(TTL);
        DistributedMap map = coordination.map(name);
        map.put("session", session.index() + " " + session.nonce());
        map.put("temporary", "value");
        map.commit(
                Transaction.when(Compare.value("temporary", "value"), Compare.absent("kept"))
                        .then(Write.put("kept", "first"), Write.delete("temporary")));
        map.put("kept", "second");
        map.put("leased", "value", lease);
        held.put(name, new Held(queues, lease));
        return describe(name);
    }

    /** Returns the same text on every call, unless state was lost or a retry was applied again. */
    String describe(String name) {
        DistributedMap map = coordination.map(name);
        String[] id = map.get("session").orElseThrow().text().split(" ", -1);
        var session = new SessionId(Long.parseLong(id[0]), Long.parseLong(id[1]));
        var retry = new SessionCommand(session, 1, 1, Payload.of("increment"));
        return String.format(
                "locked=%s permits=%d long=%d tokens=%d kept=%s answer=%s %s %s",
                coordination.lock(name).isLocked(),
                coordination.semaphore(name, 3).availablePermits(),
                coordination.atomicLong(name).get(),
                limiter(name).attempt(5).remaining(), // refused, so it takes none
                map.get("kept").orElseThrow().text(),
                counter.proposeOnce(retry).join().asString(),
                coordination.election(name).leader().orElseThrow(),
                map.list("").entries());
    }

    String release(String name) {
        Held state = held.remove(name);
        List<Boolean> handedOver = state.queues().stream().map(Queue::handOver).toList();
        boolean wasValid = state.lease().isValid();
        // An earlier watch could have ended: a host that loads a snapshot lacks older events.
        var deleted = new CompletableFuture<List<String>>();
        var unused = coordination.map(name).watch("", change -> deleted.complete(change.deletes()));
        state.lease().revokeAsync().join();
        return "handedOver=" + handedOver + " lease=" + wasValid + " watched=" + deleted.join();
    }

    private RateLimiter limiter(String name) {
        return coordination.rateLimiter(name, 5, 1, Duration.ofDays(31));
    }
}
