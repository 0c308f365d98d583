package dev.lockstep.raft.cli.coordination;

import dev.lockstep.raft.admin.api.KeyPage;
import dev.lockstep.raft.admin.api.MapChanges;
import dev.lockstep.raft.admin.api.MapEntry;
import dev.lockstep.raft.admin.api.MapPage;
import dev.lockstep.raft.admin.api.PutKeyResult;
import dev.lockstep.raft.admin.coordination.DeleteKeysRequest;
import dev.lockstep.raft.admin.coordination.KeyPageRequest;
import dev.lockstep.raft.admin.coordination.KeyRequest;
import dev.lockstep.raft.admin.coordination.PutKeyRequest;
import dev.lockstep.raft.admin.coordination.WatchRequest;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.remote.Connection;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code map} commands. */
@Command(
        name = "map",
        description = "Gets, sets, lists, watches and deletes the keys of maps.",
        synopsisSubcommandLabel = "COMMAND")
public final class MapCommand {
    private static final String PREFIX = "The start of the keys. Default: all keys.";
    private static final String KEYS_ONLY = "Leave out the values.";
    private static final int MAX_LISTED_CHARS = 80;
    private static final int MAX_WAIT_MILLIS = 5_000;
    private static final Deletion.Kind KEYS =
            new Deletion.Kind("/v1/map/delete", "key", "keys", "This cannot be undone.");

    private final Connection connection;
    private final Output output;

    public MapCommand(Connection connection, Output output) {
        this.connection = connection;
        this.output = output;
    }

    @Command(description = "Prints the value of a key.")
    void get(
            @Parameters(paramLabel = "MAP", description = "The map.") String map,
            @Parameters(paramLabel = "KEY", description = "The key.") String key,
            @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);
        MapEntry entry =
                group.query("/v1/map/get", new KeyRequest(group.name, map, key), MapEntry.class);
        output.text(value(entry));
        output.json(entry);
    }

    @Command(description = "Sets a key, which loses any lease or TTL that it had.")
    void put(
            @Parameters(index = "0", paramLabel = "MAP", description = "The map.") String map,
            @Parameters(index = "1", paramLabel = "KEY", description = "The key.") String key,
            @Parameters(index = "2", paramLabel = "VALUE", description = "The value.") String value,
            @Option(names = "--base64", description = "The VALUE is binary, in Base64.")
                    boolean base64,
            @Option(
                            names = "--revision",
                            paramLabel = "REVISION",
                            description =
                                    "Refuse if the KEY has another revision. A new key has 0.")
                    @Nullable Long revision,
            @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);
        PutKeyRequest request =
                new PutKeyRequest(
                        group.name,
                        map,
                        key,
                        value,
                        base64 ? "base64" : null,
                        revision == null ? null : revision.toString());
        PutKeyResult result = group.change(PutKeyRequest.PATH, request, PutKeyResult.class);
        output.text(
                "Group "
                        + group.name
                        + ": set '"
                        + key
                        + "' at revision "
                        + result.revision()
                        + ".");
        output.json(result);
    }

    @Command(description = "Lists the keys of a map or, without one, the maps.")
    void list(
            @Parameters(index = "0", arity = "0..1", paramLabel = "MAP", description = "The map.")
                    @Nullable String map,
            @Parameters(index = "1", arity = "0..1", paramLabel = "PREFIX", description = PREFIX)
                    @Nullable String prefix,
            @Option(names = "--keys-only", description = KEYS_ONLY) boolean keysOnly,
            @Mixin Paging paging,
            @Mixin CoordinationGroup.Selection selection) {
        CoordinationGroup group = selection.open(connection);
        if (map == null) {
            listMaps(group, paging);
            return;
        }
        List<KeyPage> pages = new ArrayList<>();
        Paging.Page<MapEntry> entries =
                paging.fetch(
                        output,
                        (after, limit) -> {
                            KeyPage page =
                                    group.query(
                                            "/v1/map/list",
                                            new KeyPageRequest(
                                                    group.name,
                                                    map,
                                                    prefix,
                                                    after,
                                                    limit,
                                                    keysOnly),
                                            KeyPage.class);
                            pages.add(page);
                            return new Paging.Page<>(page.entries(), page.next());
                        });
        List<List<?>> rows = new ArrayList<>();
        for (MapEntry entry : entries.rows()) {
            rows.add(
                    List.of(
                            entry.key(),
                            entry.modRevision(),
                            Objects.requireNonNullElse(entry.lease(), "-"),
                            Output.size(entry.bytes()),
                            shorten(value(entry))));
        }
        output.table(List.of("KEY", "REVISION", "LEASE", "SIZE", keysOnly ? "" : "VALUE"), rows);
        // A watch from the first page's revision misses no change that a later page lacks.
        KeyPage first = pages.get(0);
        output.json(new KeyPage(entries.rows(), first.revision(), first.history(), entries.next()));
    }

    private void listMaps(CoordinationGroup group, Paging paging) {
        Paging.Page<MapPage.Summary> maps =
                paging.fetch(
                        output,
                        (after, limit) -> {
                            MapPage page =
                                    group.get(
                                            "/v1/maps", Paging.query(after, limit), MapPage.class);
                            return new Paging.Page<>(page.maps(), page.next());
                        });
        output.table(
                List.of("MAP", "KEYS"),
                maps.rows().stream()
                        .<List<?>>map(each -> List.of(each.name(), each.keys()))
                        .toList());
        output.json(new MapPage(group.name, maps.rows(), maps.next()));
    }

    @Command(description = "Deletes a key, the keys with a prefix, or ShedLock's ended locks.")
    void delete(
            @Parameters(index = "0", paramLabel = "MAP", description = "The map.") String map,
            @Parameters(index = "1", arity = "0..1", paramLabel = "KEY", description = "The key.")
                    @Nullable String key,
            @Option(
                            names = "--revision",
                            paramLabel = "REVISION",
                            description = "Refuse if the KEY has another revision.")
                    @Nullable Long revision,
            @Option(
                            names = "--prefix",
                            paramLabel = "PREFIX",
                            description = "Delete all keys that start with this.")
                    @Nullable String prefix,
            @Option(names = "--all", description = "Delete all keys of the map.") boolean all,
            @Option(
                            names = "--ended",
                            description = "Delete only keys whose value is a time in the past.")
                    boolean ended,
            @Option(names = "--yes", description = "Do not ask for confirmation.") boolean yes,
            @Mixin CoordinationGroup.Selection selection)
            throws IOException {
        boolean isEndedOnly = ended && key == null && prefix == null;
        Deletion.requireOne(
                key,
                prefix,
                all || isEndedOnly,
                "give either a KEY or --prefix, or --all or --ended alone");
        String start = isEndedOnly ? "" : prefix;
        if (revision != null && key == null) {
            throw new CommandException(Exit.USAGE, "--revision needs a KEY");
        }
        CoordinationGroup group = selection.open(connection);
        if (!yes) {
            String keys = prefix == null ? "every key" : "every key with prefix '" + prefix + "'";
            output.confirm(
                    "This deletes %s of map '%s' in group %s%s. %s"
                            .formatted(
                                    key != null ? "the key '" + key + "'" : keys,
                                    map,
                                    group.name,
                                    ended ? ", if its value is a time in the past" : "",
                                    KEYS.consequence()));
        }
        String expected = revision == null ? null : revision.toString();
        String endedBefore = ended ? Instant.now().toString() : null;
        Deletion.deletePages(
                KEYS,
                group,
                after ->
                        new DeleteKeysRequest(
                                group.name,
                                map,
                                key,
                                expected,
                                start,
                                all && !ended,
                                after,
                                endedBefore),
                output);
    }

    @Command(description = "Prints every change to the keys of a map, until it is interrupted.")
    void watch(
            @Parameters(index = "0", paramLabel = "MAP", description = "The map.") String map,
            @Parameters(index = "1", arity = "0..1", paramLabel = "PREFIX", description = PREFIX)
                    @Nullable String prefix,
            @Option(
                            names = "--after-revision",
                            paramLabel = "REVISION",
                            description = "Default: the current revision.")
                    @Nullable Long afterRevision,
            @Option(
                            names = "--count",
                            paramLabel = "N",
                            description = "Exit after this many revisions.")
                    @Nullable Long count,
            @Option(names = "--keys-only", description = KEYS_ONLY) boolean keysOnly,
            @Mixin CoordinationGroup.Selection selection) {
        long left = Objects.requireNonNullElse(count, Long.MAX_VALUE);
        if (left < 1) {
            throw new CommandException(Exit.USAGE, "--count must be at least 1");
        }
        CoordinationGroup group = selection.open(connection);
        int waitMillis =
                (int) Math.max(1, Math.min(MAX_WAIT_MILLIS, connection.timeout.toMillis() / 2));
        String revision = afterRevision == null ? null : afterRevision.toString();
        String history = null;
        AtomicBoolean stale = new AtomicBoolean();
        group.onRetry(
                failure -> {
                    if (!stale.getAndSet(true)) {
                        output.warn("the view may be stale; retrying: " + failure.getMessage());
                    }
                });
        while (!output.isClosed() && !Thread.currentThread().isInterrupted()) {
            MapChanges batch =
                    next(
                            group,
                            new WatchRequest(
                                    group.name,
                                    map,
                                    prefix,
                                    revision,
                                    history,
                                    waitMillis,
                                    keysOnly));
            if (stale.getAndSet(false) && revision != null) {
                output.warn("resumed after revision " + revision);
            }
            if (revision == null) {
                output.warn("watching after revision " + batch.revision());
            }
            for (MapChanges.Change change : batch.changes()) {
                print(change);
                if (--left == 0) {
                    return;
                }
            }
            revision = batch.revision();
            history = batch.history();
        }
    }

    private static MapChanges next(CoordinationGroup group, WatchRequest request) {
        try {
            return group.query("/v1/map/watch", request, MapChanges.class);
        } catch (CommandException e) {
            if (request.afterRevision() == null || !e.retryable && e.exit != Exit.UNREACHABLE) {
                throw e;
            }
            throw new CommandException(
                    e.exit,
                    e.getMessage() + ". Resume with --after-revision " + request.afterRevision());
        }
    }

    private void print(MapChanges.Change change) {
        for (MapEntry put : change.puts()) {
            output.text(
                    change.revision()
                            + " put "
                            + put.key()
                            + (put.value() == null ? "" : " = " + value(put)));
        }
        change.deletes().forEach(key -> output.text(change.revision() + " delete " + key));
        output.jsonLine(change);
    }

    private static String value(MapEntry entry) {
        return ("base64".equals(entry.encoding()) ? "base64:" : "")
                + Objects.requireNonNullElse(entry.value(), "");
    }

    private static String shorten(String value) {
        return value.codePointCount(0, value.length()) <= MAX_LISTED_CHARS
                ? value
                : value.substring(0, value.offsetByCodePoints(0, MAX_LISTED_CHARS)) + "...";
    }
}
