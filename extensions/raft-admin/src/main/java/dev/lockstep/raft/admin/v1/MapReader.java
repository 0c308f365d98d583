package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.KeyPage;
import dev.lockstep.raft.admin.api.MapChanges;
import dev.lockstep.raft.admin.api.MapEntry;
import dev.lockstep.raft.admin.coordination.KeyPageRequest;
import dev.lockstep.raft.admin.coordination.KeyRequest;
import dev.lockstep.raft.admin.coordination.WatchRequest;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.Listing;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.Subscription;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves one request for the keys of a map. Calls block. */
final class MapReader {
    private static final int MAX_WAIT_MILLIS = 20_000;

    /** Further changes join the first for this long, which limits a watcher's request rate. */
    private static final int BATCH_MILLIS = 100;

    private static final int BATCH_BYTES = 256 << 10;

    /** An estimate of the JSON around a key. */
    private static final int ENTRY_BYTES = 100;

    private static final Pattern BINARY = Pattern.compile("[\\p{Cc}&&[^\\t\\n\\r]]");

    private final RaftGroup group;
    private final DistributedMap map;

    private MapReader(RaftGroup group, DistributedMap map) {
        this.group = group;
        this.map = map;
    }

    /** Uses a client of its own, which the application's callbacks cannot delay. */
    static Object read(RaftGroup group, @Nullable String map, Function<MapReader, Object> call) {
        String name = Parameters.required("map", map);
        try (Coordination client = Coordination.connect(group)) {
            return ApiException.validated(() -> call.apply(new MapReader(group, client.map(name))));
        }
    }

    MapEntry get(KeyRequest request) {
        return map.get(Parameters.required("key", request.key()))
                .map(entry -> describe(entry, false))
                .orElseThrow(
                        () ->
                                ApiException.notDone(
                                        404,
                                        "NO_SUCH_KEY",
                                        "map '"
                                                + request.map()
                                                + "' has no key '"
                                                + request.key()
                                                + "'",
                                        null));
    }

    KeyPage list(KeyPageRequest request) {
        Listing page =
                map.page(
                        Objects.requireNonNullElse(request.prefix(), ""),
                        Objects.requireNonNullElse(request.after(), ""),
                        Parameters.limit(request.limit()));
        List<MapEntry> entries = describe(page.entries(), request.keysOnly());
        return new KeyPage(
                entries,
                Long.toString(page.revision()),
                history(),
                page.more() ? entries.get(entries.size() - 1).key() : null);
    }

    MapChanges watch(WatchRequest request) {
        String prefix = Objects.requireNonNullElse(request.prefix(), "");
        int waitMillis =
                Parameters.number(
                        "waitMillis", request.waitMillis(), MAX_WAIT_MILLIS, 1, MAX_WAIT_MILLIS);
        // A node without a quorum fails this read. It would otherwise report that nothing changes.
        long current = map.page(prefix, "", 1).revision();
        if (request.history() != null && !request.history().equals(history())) {
            throw ApiException.notDone(
                    409,
                    "HISTORY_CHANGED",
                    "group "
                            + group.id()
                            + " was restored or created again, so earlier revisions do not apply; list the keys again",
                    null);
        }
        if (request.afterRevision() == null) {
            return new MapChanges(List.of(), Long.toString(current), history());
        }
        long after = Parameters.decimal("afterRevision", request.afterRevision());
        if (after > current) {
            throw ApiException.badRequest(
                    "revision " + after + " is after the current revision (" + current + ")");
        }
        Batch batch = new Batch(after, request.keysOnly());
        try (Subscription watch = map.watch(prefix, after, batch::add)) {
            try {
                CompletableFuture.anyOf(batch.ready, watch.ended())
                        .completeOnTimeout(true, waitMillis, TimeUnit.MILLISECONDS)
                        .get();
            } catch (InterruptedException endpointStops) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException e) {
                throw new CompletionException(e.getCause());
            }
            return batch.finish(watch.index(), history());
        }
    }

    private @Nullable String history() {
        return group.history().map(UUID::toString).orElse(null);
    }

    private static List<MapEntry> describe(List<KeyValue> entries, boolean keysOnly) {
        return entries.stream().map(entry -> describe(entry, keysOnly)).toList();
    }

    private static MapEntry describe(KeyValue entry, boolean keysOnly) {
        String value = null;
        String encoding = null;
        if (!keysOnly) {
            String text = entry.text();
            boolean printable =
                    Payload.of(text).equals(entry.value()) && !BINARY.matcher(text).find();
            value =
                    printable
                            ? text
                            : Base64.getEncoder().encodeToString(entry.value().toByteArray());
            encoding = printable ? "text" : "base64";
        }
        return new MapEntry(
                entry.key(),
                value,
                encoding,
                entry.value().size(),
                Long.toString(entry.createRevision()),
                Long.toString(entry.modRevision()),
                entry.lease() == 0 ? null : Long.toString(entry.lease()));
    }

    /** Collects whole revisions until it is full. The next request fetches those that it drops. */
    private static final class Batch {
        final CompletableFuture<Boolean> ready = new CompletableFuture<>();
        private final List<MapChanges.Change> changes = new ArrayList<>();
        private final boolean keysOnly;
        private long revision;
        private long bytes;

        Batch(long afterRevision, boolean keysOnly) {
            revision = afterRevision;
            this.keysOnly = keysOnly;
        }

        synchronized void add(MapChange change) {
            if (bytes >= BATCH_BYTES) {
                return;
            }
            if (changes.isEmpty()) {
                var unused = ready.completeOnTimeout(true, BATCH_MILLIS, TimeUnit.MILLISECONDS);
            }
            revision = change.revision();
            changes.add(
                    new MapChanges.Change(
                            Long.toString(revision),
                            describe(change.puts(), keysOnly),
                            change.deletes()));
            for (KeyValue put : change.puts()) {
                bytes += ENTRY_BYTES + put.key().length() + (keysOnly ? 0 : put.value().size());
            }
            for (String key : change.deletes()) {
                bytes += ENTRY_BYTES + key.length();
            }
            if (bytes >= BATCH_BYTES) {
                ready.complete(true);
            }
        }

        /** Takes the revision through which the watch has passed all changes to {@link #add}. */
        synchronized MapChanges finish(long watched, @Nullable String history) {
            long through = bytes >= BATCH_BYTES ? revision : Math.max(revision, watched);
            return new MapChanges(List.copyOf(changes), Long.toString(through), history);
        }
    }
}
