package dev.lockstep.raft.coordination.client;

import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Lists a prefix at one revision, although the group keeps no old values: it reads page after page,
 * and then replays the changes between the first page and the last.
 */
public final class MapScan {
    private final Connection connection;
    private final GroupClient view;
    private final String map;
    private final String prefix;
    private final NavigableMap<String, KeyValue> entries = new TreeMap<>();
    private long firstRevision = Long.MAX_VALUE;

    private MapScan(Connection connection, GroupClient view, String map, String prefix) {
        this.view = view;
        this.connection = connection;
        this.map = map;
        this.prefix = prefix;
    }

    /** Lists through a pinned view, so that all pages are of one history. */
    public static CompletableFuture<Listing> list(
            Connection connection, GroupClient view, String map, String prefix) {
        return list(connection, view, map, prefix, ReadLevel.LINEARIZABLE);
    }

    /** Lists at a revision that is at least as fresh as the level demands. */
    public static CompletableFuture<Listing> list(
            Connection connection, GroupClient view, String map, String prefix, ReadLevel level) {
        return new MapScan(connection, view, map, prefix).readAfter("", level);
    }

    private CompletableFuture<Listing> readAfter(String key, ReadLevel level) {
        return connection
                .read(view, MapFormat.pageQuery(map, prefix, key, Integer.MAX_VALUE), level)
                .thenApply(MapFormat::page)
                .thenCompose(page -> add(page, level));
    }

    private CompletableFuture<Listing> add(MapFormat.Page page, ReadLevel level) {
        Listing listing = page.listing();
        if (page.mapRevision() == 0) {
            return CompletableFuture.completedFuture(listing); // the whole map is empty by now
        }
        firstRevision = Math.min(firstRevision, listing.revision());
        listing.entries().forEach(entry -> entries.put(entry.key(), entry));
        // The next page may come from another replica, and must not be older.
        ReadLevel next =
                level.equals(ReadLevel.LINEARIZABLE)
                        ? level
                        : ReadLevel.sequential(listing.revision());
        return listing.more() ? readAfter(entries.lastKey(), next) : replay(firstRevision, page);
    }

    private CompletableFuture<Listing> replay(long afterRevision, MapFormat.Page last) {
        if (afterRevision >= last.mapRevision()) {
            return CompletableFuture.completedFuture(
                    new Listing(List.copyOf(entries.values()), last.listing().revision(), false));
        }
        return changesAfter(afterRevision)
                .thenCompose(
                        events -> {
                            for (EventBatch batch : events.batches()) {
                                if (batch.index() <= last.mapRevision()) {
                                    apply(MapFormat.change(map, batch));
                                }
                            }
                            return replay(events.throughIndex(), last);
                        });
    }

    /**
     * Asks for the whole map, which has an event at its revision. A request for the prefix alone
     * may wait a second for an empty page, but a client may have no right to more.
     */
    private CompletableFuture<EventPage> changesAfter(long revision) {
        return view.nextEvents(MapFormat.topic(map, ""), revision)
                .exceptionallyCompose(
                        failure ->
                                Connection.unwrap(failure) instanceof NotDone notDone
                                                && !(notDone instanceof EventsCompacted)
                                                && notDone.reason() == NotDone.Reason.REFUSED
                                        ? view.nextEvents(MapFormat.topic(map, prefix), revision)
                                        : CompletableFuture.failedFuture(failure));
    }

    private void apply(MapChange change) {
        change.deletes().forEach(entries::remove);
        for (KeyValue entry : change.puts()) {
            if (entry.key().startsWith(prefix)) {
                entries.put(entry.key(), entry);
            }
        }
    }
}
