package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.client.MapScan;
import dev.lockstep.raft.coordination.client.MapWatch;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.MapFormat;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.Subscription;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A sorted map with revisions, transactions, lease-bound keys and watches. Thread-safe.
 *
 * <p>Reads and writes are linearizable, and internal retries never apply a write twice. Calls fail
 * with {@link NotDone} or {@link OutcomeUnknown}. A revision is an index of the group's log:
 * revisions rise, but are not consecutive.
 *
 * <p>A key has 1 to 512 characters and a value at most 256 KiB. A transaction has at most 128
 * conditions and 128 writes per branch. Other sizes throw {@link IllegalArgumentException}.
 */
public final class DistributedMap {
    private final Connection connection;
    private final String name;

    DistributedMap(Connection connection, String name) {
        this.connection = connection;
        this.name = MapFormat.checkName(name);
    }

    /** Returns a key's value and revisions, if it exists. */
    public Optional<KeyValue> get(String key) {
        return connection.await(read(key));
    }

    /** Reads like {@link #get} without blocking. */
    public CompletableFuture<Optional<KeyValue>> getAsync(String key) {
        return connection.expose(read(key));
    }

    /** Sets a value, detaches the key from any lease, and returns the revision. */
    public long put(String key, Payload value) {
        return commit(Transaction.of(Write.put(key, value))).revision();
    }

    /** Writes text in UTF-8, like {@link #put(String, Payload)}. */
    public long put(String key, String value) {
        return put(key, Payload.of(value));
    }

    /**
     * Sets a value that is deleted when the lease ends, and returns the revision.
     *
     * @throws NotDone with reason {@code REFUSED} if the lease has ended
     */
    public long put(String key, Payload value, Lease lease) {
        long id = ClientLease.idIn(connection, lease);
        return commit(Transaction.of(Write.put(key, value).withLease(id))).revision();
    }

    /** Writes text in UTF-8, like {@link #put(String, Payload, Lease)}. */
    public long put(String key, String value, Lease lease) {
        return put(key, Payload.of(value), lease);
    }

    /** Deletes a key, and returns whether it existed. */
    public boolean delete(String key) {
        return commit(Transaction.when(Compare.exists(key)).then(Write.delete(key))).succeeded();
    }

    /**
     * Applies a transaction atomically, at one revision.
     *
     * @throws NotDone with reason {@code REFUSED} if the chosen branch uses a lease that has ended
     */
    public Transaction.Result commit(Transaction transaction) {
        return connection.await(
                connection.submit(MapFormat.commit(name, transaction), MapFormat::result));
    }

    /**
     * Writes like {@link #commit} without blocking. The writes of one thread that succeed are
     * applied in the order of its calls. Once the future is cancelled, the write is not sent again.
     */
    public CompletableFuture<Transaction.Result> commitAsync(Transaction transaction) {
        return connection.submitAsync(MapFormat.commit(name, transaction), MapFormat::result);
    }

    /**
     * Returns all keys with a prefix at one revision, even if they take many responses to fetch.
     *
     * @throws EventsCompacted if more changed during the call than the group retains; retry, or use
     *     {@link #page}
     */
    public Listing list(String prefix) {
        return connection.await(scan(prefix));
    }

    /** Reads like {@link #list} without blocking. */
    public CompletableFuture<Listing> listAsync(String prefix) {
        return connection.expose(scan(prefix));
    }

    /**
     * Returns the next keys with a prefix. Each page has its own revision.
     *
     * @param afterKey the last key of the previous page, or the empty string for the first page
     * @param limit the most keys to return; a page also ends once it reaches 256 KiB
     */
    public Listing page(String prefix, String afterKey, int limit) {
        Payload query = MapFormat.pageQuery(name, prefix, afterKey, limit);
        return MapFormat.page(connection.await(connection.read(query))).listing();
    }

    /**
     * Watches the changes that follow this call, which blocks for one read. See {@link
     * #watch(String, long, Consumer)}.
     */
    public Subscription watch(String prefix, Consumer<MapChange> listener) {
        Objects.requireNonNull(listener, "listener");
        GroupClient view = HistoryPinning.pin(connection.group());
        Payload query = MapFormat.pageQuery(name, prefix, "", 1);
        long revision = connection.await(connection.read(view, query)).index();
        return MapWatch.changes(connection, view, name, prefix, revision, listener);
    }

    /**
     * Reports every change to keys with a prefix after a revision, in order, with no gap or
     * duplicate. The watch continues through outages.
     *
     * @param listener runs on the callback thread, and delays other callbacks while it blocks
     * @return the watch, whose index is the revision from which to resume. It ends with {@link
     *     EventsCompacted} if the changes are no longer retained or the group has another history,
     *     or with the listener's exception
     */
    public Subscription watch(String prefix, long afterRevision, Consumer<MapChange> listener) {
        if (afterRevision < 0) {
            throw new IllegalArgumentException(
                    "afterRevision must not be negative, but is " + afterRevision);
        }
        return MapWatch.changes(
                connection,
                HistoryPinning.pin(connection.group()),
                name,
                prefix,
                afterRevision,
                Objects.requireNonNull(listener, "listener"));
    }

    /**
     * Reports all keys with a prefix, first as they are and then after changes. An observer that
     * lags skips to a later revision, and lists again if changes were compacted or the group has
     * another history. Does not block.
     *
     * @param observer runs on the callback thread; an exception ends the subscription
     */
    public Subscription observe(String prefix, Consumer<Listing> observer) {
        return MapWatch.listings(
                connection, name, prefix, Objects.requireNonNull(observer, "observer"));
    }

    private CompletableFuture<Listing> scan(String prefix) {
        return MapScan.list(connection, HistoryPinning.pin(connection.group()), name, prefix);
    }

    private CompletableFuture<Optional<KeyValue>> read(String key) {
        return connection
                .read(MapFormat.get(name, key))
                .thenApply(read -> MapFormat.entry(key, read.answer()));
    }
}
