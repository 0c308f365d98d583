package dev.lockstep.raft.coordination.client.lease;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.EventFeed;
import dev.lockstep.raft.coordination.client.Retry;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Registration;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a key in a map. A change of the key, a lost lease or a new value starts a check: obtain a
 * lease, read the key, and write it if necessary. One check runs at a time, on the loop.
 *
 * <p>Only the first write is unconditional. Later ones replace a key that is absent or bound to one
 * of this registration's leases, so two registrations never displace each other in turn.
 */
public final class KeyRegistration implements Registration {
    private static final Logger LOG = LoggerFactory.getLogger(KeyRegistration.class);
    private static final long MAX_DELAY_NANOS = 1_000_000_000;

    private final Connection connection;
    private final LeaseKeeper keeper;
    private final String map;
    private final String key;
    private final Payload query;
    private final EventFeed feed;
    private final CompletableFuture<Void> closing = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    private volatile Payload value;
    private volatile KeptLease lease;

    /** The lease of this registration to which the key was last seen bound. */
    private volatile @Nullable KeptLease owner;

    /** Lost leases that the group may still have, with the key bound to one of them. */
    private final List<KeptLease> former = new ArrayList<>();

    private boolean checking;
    private boolean checkAgain;
    private boolean warned;
    private long delayNanos = Retry.MIN_DELAY_NANOS;

    private KeyRegistration(
            Connection connection, LeaseKeeper keeper, String map, Write.Put put, KeptLease lease) {
        this.connection = connection;
        this.keeper = keeper;
        this.map = map;
        this.lease = lease;
        key = put.key();
        value = put.value();
        owner = lease;
        query = MapFormat.get(map, key);
        // The topic also matches longer keys, so an event is only a reason to read.
        feed = new EventFeed(connection, query, MapFormat.topic(map, key), data -> check());
    }

    /** Makes the first write, on the calling thread. */
    public static Registration register(
            Connection connection, LeaseKeeper keeper, String map, Write.Put put, Duration ttl) {
        MapFormat.checkKey(put.key());
        MapFormat.checkValue(put.value());
        KeptLease lease =
                connection.await(keeper.grant(LeaseTable.checkTtl(ttl), new CompletableFuture<>()));
        try {
            Payload command = MapFormat.commit(map, Transaction.of(put.withLease(lease.id())));
            connection
                    .seen()
                    .record(
                            connection
                                    .await(connection.submit(command, MapFormat::result))
                                    .revision());
        } catch (RuntimeException e) {
            CompletableFuture<Void> unused = keeper.revoke(lease);
            throw e;
        }
        KeyRegistration registration = new KeyRegistration(connection, keeper, map, put, lease);
        registration.checkOnLoss(lease);
        connection.standingWork().until(registration.closing);
        registration.feed.start();
        return registration;
    }

    @Override
    public boolean isRegistered() {
        KeptLease current = owner;
        return current != null && current.isValid() && !isStopped();
    }

    @Override
    public void update(Payload newValue) {
        if (isStopped()) {
            throw new IllegalStateException(
                    "the registration of '" + key + "' is closed; register the key again");
        }
        value = MapFormat.checkValue(newValue);
        connection.loop().execute(this::check);
    }

    private boolean isStopped() {
        return closing.isDone() || connection.isClosed();
    }

    private void checkOnLoss(KeptLease granted) {
        connection.on(granted.lost(), lost -> check(), failure -> {});
    }

    private void check() {
        if (checking || isStopped()) {
            checkAgain = true;
            return;
        }
        checking = true;
        checkAgain = false;
        if (lease.isValid()) {
            read();
        } else {
            connection.on(keeper.grant(lease.ttl(), closing), this::granted, this::failed);
        }
    }

    private void granted(KeptLease next) {
        if (isStopped()) {
            revoke(next);
            return;
        }
        former.add(lease);
        lease = next;
        checkOnLoss(next);
        read();
    }

    private void read() {
        then(
                connection.read(query),
                read -> compare(MapFormat.entry(key, read.answer()).orElse(null)));
    }

    private void compare(@Nullable KeyValue entry) {
        for (KeptLease lost : List.copyOf(former)) {
            if (!isBound(entry, lost)) {
                former.remove(lost);
                revoke(lost);
            }
        }
        boolean bound = isBound(entry, lease);
        boolean replaced = entry != null && !bound && former.isEmpty();
        if (replaced && owner != null) {
            LOG.warn(
                    "Another writer has replaced the registered key '{}' in map {}. The"
                            + " registration writes it again once it is deleted",
                    LogText.escape(key),
                    LogText.escape(map));
        }
        owner = bound ? lease : null;
        if (replaced || (bound && entry != null && entry.value().equals(value))) {
            finished();
        } else {
            write(entry == null ? 0 : entry.modRevision());
        }
    }

    /** In another history of the group, the same ID is another client's lease. */
    private static boolean isBound(@Nullable KeyValue entry, KeptLease lease) {
        return entry != null && entry.lease() == lease.id() && !lease.channel.hasEnded();
    }

    private void write(long expectedRevision) {
        Transaction transaction =
                Transaction.when(Compare.revision(key, expectedRevision))
                        .then(Write.put(key, value).withLease(lease.id()));
        then(
                connection.submit(MapFormat.commit(map, transaction), MapFormat::isLeaseMissing),
                leaseIsMissing -> {
                    if (leaseIsMissing) {
                        keeper.lose(lease); // before its next keep-alive would tell
                    }
                    checkAgain = true;
                    finished();
                });
    }

    private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
        connection.on(
                step,
                result -> {
                    if (!isStopped()) {
                        next.accept(result);
                    }
                },
                this::failed);
    }

    private void finished() {
        checking = false;
        warned = false;
        delayNanos = Retry.MIN_DELAY_NANOS;
        if (checkAgain) {
            check();
        }
    }

    private void failed(Throwable failure) {
        if (isStopped()) {
            return;
        }
        if (!warned && !Retry.isTransient(failure) && !(failure instanceof EventsCompacted)) {
            warned = true;
            LOG.warn(
                    "Cannot write the registered key '{}' in map {}; retrying: {}",
                    LogText.escape(key),
                    LogText.escape(map),
                    LogText.escape(failure));
        }
        connection.after(
                delayNanos,
                () -> {
                    checking = false;
                    check();
                });
        delayNanos = Math.min(2 * delayNanos, MAX_DELAY_NANOS);
    }

    private void revoke(KeptLease unused) {
        Connection.when(keeper.revoke(unused), revoked -> {}, this::revocationFailed);
    }

    private void revocationFailed(Throwable failure) {
        LOG.debug(
                "A lease of the key '{}' could not be revoked and will expire",
                LogText.escape(key),
                failure);
    }

    @Override
    public CompletableFuture<Void> closeAsync() {
        startClosing();
        return connection.isClosed()
                ? CompletableFuture.completedFuture(null)
                : connection.expose(closed);
    }

    @Override
    public void close() {
        startClosing();
        connection.await(closed);
    }

    private void startClosing() {
        if (closing.complete(null)) {
            // A client that closes revokes its leases itself.
            Connection.always(closed, connection.onClose(() -> closed.complete(null)));
            feed.close();
            connection.loop().execute(this::revokeAll);
        }
    }

    /** Deletes the key only if it is still bound, and makes the group refuse a write in flight. */
    private void revokeAll() {
        former.add(lease);
        Connection.when(
                CompletableFuture.allOf(
                        former.stream().map(keeper::revoke).toArray(CompletableFuture<?>[]::new)),
                closed::complete,
                failure -> {
                    revocationFailed(failure);
                    closed.complete(null);
                });
    }
}
