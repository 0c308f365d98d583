package dev.lockstep.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.CoordinationPolicy;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedReadWriteLock;
import dev.lockstep.raft.coordination.Lease;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.TypedClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Adds to each name a read-write lock, a latch, TTLs, owned leases, reserved tokens and an item of
 * the {@link Catalog}.
 */
final class CatalogClient extends CoordinationClient {
    private static final Duration REFILL = Duration.ofDays(31);

    private final TypedClient<Catalog.Change, Catalog.Find, Catalog.Found> catalog;
    private final Map<String, Readers> readers = new HashMap<>();

    private record Readers(List<Permit> holders, CompletableFuture<Permit> writer) {}

    CatalogClient(RaftClient client) {
        super(client);
        catalog = client.group(Catalog.GROUP).typed(Catalog.CODECS);
    }

    public static void main(String[] arguments) throws IOException {
        serve(arguments, CatalogClient::new);
    }

    @Override
    String create(String name) {
        FencedReadWriteLock lock = coordination.readWriteLock("rw-" + name);
        List<Permit> holders =
                List.of(
                        lock.readLock().acquireAsync().join(),
                        lock.readLock().acquireAsync().join());
        readers.put(name, new Readers(holders, lock.writeLock().acquireAsync()));
        coordination.countDownLatch(name).trySetCount(3);
        coordination.countDownLatch(name).countDown();

        DistributedMap map = coordination.map("new-" + name);
        map.put("expiring", "value", TTL);
        map.put("expired", "value", Duration.ofSeconds(1));
        map.put("prefix/a", "value");
        map.deletePrefix("prefix/");
        Permit guard = coordination.lock("guard-" + name).acquireAsync().join();
        map.commit(
                Transaction.when(Compare.lockHeld("guard-" + name, guard.token()))
                        .then(Write.put("guarded", "value")));

        Lease revoked = coordination.lease(TTL);
        coordination.inspector().revokeLease(revoked.id()).join();
        long owned = asOwner(name, bytes("0101%016x", TTL.toMillis())).getLong(); // grant

        // A client reserves only after it has lost races, so these commands are encoded here.
        reserve(name, 5);
        reserve(name, 2);
        long cancelled = reserve(name, 1).getLong(20);
        propose(bytes("0503%s%016x", limit(name), cancelled));

        SessionId session = catalog.group().openSession().join().id();
        map.put("ids", revoked.id() + " " + owned + " " + session.index() + " " + session.nonce());
        return super.create(name);
    }

    @Override
    String describe(String name) {
        DistributedMap map = coordination.map("new-" + name);
        String[] ids = map.get("ids").orElseThrow().text().split(" ", -1);
        Payload renew = bytes("010200000001%016x", Long.parseLong(ids[1]));
        Duration debt =
                coordination.rateLimiter("reserved-" + name, 5, 1, REFILL).attempt(1).retryAfter();

        var session = new SessionId(Long.parseLong(ids[2]), Long.parseLong(ids[3]));
        var put = new Catalog.Put(name, Catalog.sample());
        Catalog.Found retried = catalog.proposeOnce(session, 1, 1, put).join();
        Catalog.Found found = catalog.read(new Catalog.Find(name)).join();
        String sample = put.item().toString();
        for (String text :
                List.of(
                        retried.item().orElseThrow().toString(),
                        found.item().orElseThrow().toString(),
                        found.text())) {
            if (!text.equals(sample)) {
                throw new AssertionError("stored " + sample + "\nbut read " + text);
            }
        }
        return String.format(
                "%s latch=%d keys=%s revoked=%s lostLeases=%d,%d debtDays=%d %s %s",
                super.describe(name),
                coordination.countDownLatch(name).getCount(),
                map.list("").entries().stream()
                        .map(entry -> entry.key())
                        .filter(key -> !key.equals("expired"))
                        .toList(),
                coordination
                        .inspector()
                        .lease(Long.parseLong(ids[0]))
                        .join()
                        .orElseThrow()
                        .revoked(),
                asOwner(name, renew).getInt(),
                asOwner("other", renew).getInt(),
                debt.plusHours(12).toDays(),
                retried.text(),
                UUID.nameUUIDFromBytes(Catalog.CODECS.commands().encode(put).toByteArray()));
    }

    @Override
    String release(String name) {
        Readers held = readers.remove(name);
        for (Permit reader : held.holders()) {
            if (!reader.isHeld() || held.writer().isDone()) {
                return "the writer did not wait for its readers";
            }
            reader.releaseAsync().join();
        }
        held.writer().join();
        CompletableFuture<Void> expired = new CompletableFuture<>();
        var unused =
                coordination
                        .map("new-" + name)
                        .observe(
                                "expired",
                                listing -> {
                                    if (listing.entries().isEmpty()) {
                                        expired.complete(null);
                                    }
                                });
        expired.join();
        return super.release(name);
    }

    /** Proposes a command as a host does for a client with a policy. */
    private ByteBuffer asOwner(String owner, Payload command) {
        return propose(CoordinationPolicy.builder(owner).use("").build().admit(command));
    }

    private ByteBuffer reserve(String name, int tokens) {
        return propose(
                bytes("0502%s%08x%016x", limit(name), tokens, REFILL.multipliedBy(5).toMillis()));
    }

    private static String limit(String name) {
        byte[] text = ("reserved-" + name).getBytes(UTF_8);
        return String.format(
                "%04x%s%08x%08x%016x",
                text.length, HexFormat.of().formatHex(text), 5, 1, REFILL.toMillis());
    }

    /** Returns the response after its status byte. */
    private ByteBuffer propose(Payload command) {
        byte[] response = coordination.group().propose(command).join().toByteArray();
        return ByteBuffer.wrap(response).position(1).slice();
    }

    /** The layouts are those of docs/internals/coordination-format.md and its data format page. */
    @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
    private static Payload bytes(String hexFormat, Object... fields) {
        return Payload.wrap(HexFormat.of().parseHex(String.format(hexFormat, fields)));
    }
}
