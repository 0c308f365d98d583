package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.AtomicLongPage;
import dev.lockstep.raft.admin.api.DeleteResult;
import dev.lockstep.raft.admin.api.LatchPage;
import dev.lockstep.raft.admin.api.LeasePage;
import dev.lockstep.raft.admin.api.LockPage;
import dev.lockstep.raft.admin.api.MapPage;
import dev.lockstep.raft.admin.api.RevokeLockResult;
import dev.lockstep.raft.admin.api.RevokeResult;
import dev.lockstep.raft.admin.coordination.AtomicLongPageRequest;
import dev.lockstep.raft.admin.coordination.DeleteRequest;
import dev.lockstep.raft.admin.coordination.RevokeLockRequest;
import dev.lockstep.raft.admin.coordination.RevokeRequest;
import dev.lockstep.raft.coordination.Inspector;
import dev.lockstep.raft.coordination.inspect.AtomicLongInfo;
import dev.lockstep.raft.coordination.inspect.LatchInfo;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.inspect.LockInfo;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.inspect.MapInfo;
import dev.lockstep.raft.coordination.inspect.Page;
import dev.lockstep.raft.coordination.inspect.Participant;
import dev.lockstep.raft.node.RaftGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves one request about the locks, leases, latches, atomic longs or map names of a coordination
 * group.
 */
final class GroupInspection {
    /** Shorter than the timeouts of the command line and the dashboard, so they show the cause. */
    private static final int READ_SECONDS = 5;

    /** Bounds the commands that one request has in flight. */
    private static final int DELETIONS_PER_REQUEST = 500;

    private final String group;
    private final Inspector inspector;
    private final Executor executor;

    GroupInspection(RaftGroup group, Executor executor) {
        this.group = group.id().name();
        this.executor = executor;
        inspector = Inspector.of(group);
    }

    CompletableFuture<LockPage> locks(Function<String, @Nullable String> query) {
        String kind = query.apply("kind");
        List<LockKind> kinds = kind == null ? List.of(LockKind.values()) : List.of(kind(kind));
        String name = query.apply("name");
        if (name != null) {
            return named(kinds, name, new ArrayList<>());
        }
        int limit = Parameters.limit(query.apply("limit"));
        String position = Parameters.position(query.apply("after"));
        if (position.isEmpty()) {
            return page(kinds, "", limit, new ArrayList<>());
        }
        for (int i = 0; i < kinds.size(); i++) {
            String prefix = kinds.get(i) + ":";
            if (position.startsWith(prefix)) {
                return page(
                        kinds.subList(i, kinds.size()),
                        position.substring(prefix.length()),
                        limit,
                        new ArrayList<>());
            }
        }
        throw Parameters.badCursor();
    }

    /** Each kind has its own namespace, so one name can match several. */
    private CompletableFuture<LockPage> named(
            List<LockKind> kinds, String name, List<LockPage.Lock> found) {
        if (kinds.isEmpty()) {
            return CompletableFuture.completedFuture(new LockPage(group, found, null));
        }
        return read(() -> inspector.lock(kinds.get(0), name))
                .thenCompose(
                        lock -> {
                            lock.ifPresent(each -> found.add(describe(each)));
                            return named(kinds.subList(1, kinds.size()), name, found);
                        });
    }

    /** Fills a page from one kind after another. A full page still looks for a further lock. */
    private CompletableFuture<LockPage> page(
            List<LockKind> kinds, String after, int limit, List<LockPage.Lock> found) {
        if (kinds.isEmpty()) {
            return CompletableFuture.completedFuture(new LockPage(group, found, null));
        }
        int wanted = limit - found.size();
        return read(() -> inspector.locks(kinds.get(0), after, Math.max(1, wanted)))
                .thenCompose(
                        page -> {
                            page.items().stream()
                                    .limit(wanted)
                                    .forEach(lock -> found.add(describe(lock)));
                            if (!page.more() && page.items().size() <= wanted) {
                                return page(kinds.subList(1, kinds.size()), "", limit, found);
                            }
                            LockPage.Lock last = found.get(found.size() - 1);
                            String next = Parameters.cursor(last.kind() + ":" + last.name());
                            return CompletableFuture.completedFuture(
                                    new LockPage(group, found, next));
                        });
    }

    CompletableFuture<LeasePage> leases(Function<String, @Nullable String> query) {
        String id = query.apply("id");
        if (id != null) {
            return lease(Parameters.decimal("id", id))
                    .thenApply(lease -> new LeasePage(group, List.of(lease), null));
        }
        return leasePage(query, inspector::leases);
    }

    CompletableFuture<LeasePage> ownedLeases(Function<String, @Nullable String> query) {
        String owner = Parameters.required("owner", query.apply("owner"));
        return leasePage(query, (afterId, limit) -> inspector.leasesOf(owner, afterId, limit));
    }

    private CompletableFuture<LeasePage> leasePage(
            Function<String, @Nullable String> query,
            BiFunction<Long, Integer, CompletableFuture<Page<LeaseInfo>>> list) {
        String after = query.apply("after");
        long afterId = after == null ? 0 : Parameters.decimal("after", after);
        return read(() -> list.apply(afterId, Parameters.limit(query.apply("limit"))))
                .thenApply(
                        page -> {
                            List<LeasePage.Lease> leases =
                                    page.items().stream().map(GroupInspection::describe).toList();
                            return new LeasePage(
                                    group,
                                    leases,
                                    page.more() ? leases.get(leases.size() - 1).id() : null);
                        });
    }

    CompletableFuture<MapPage> maps(Function<String, @Nullable String> query) {
        String after = Parameters.position(query.apply("after"));
        return read(() -> inspector.maps(after, Parameters.limit(query.apply("limit"))))
                .thenApply(
                        page -> {
                            List<MapPage.Summary> maps =
                                    page.items().stream()
                                            .map(map -> new MapPage.Summary(map.name(), map.keys()))
                                            .toList();
                            return new MapPage(group, maps, next(page, MapInfo::name));
                        });
    }

    CompletableFuture<LatchPage> latches(Function<String, @Nullable String> query) {
        String prefix = Objects.requireNonNullElse(query.apply("prefix"), "");
        String after = Parameters.position(query.apply("after"));
        return read(() -> inspector.latches(prefix, after, Parameters.limit(query.apply("limit"))))
                .thenApply(
                        page ->
                                new LatchPage(
                                        group,
                                        page.items().stream()
                                                .map(
                                                        each ->
                                                                new LatchPage.Latch(
                                                                        each.name(), each.count()))
                                                .toList(),
                                        next(page, LatchInfo::name)));
    }

    CompletableFuture<AtomicLongPage> atomicLongs(AtomicLongPageRequest request) {
        String prefix = Objects.requireNonNullElse(request.prefix(), "");
        String after = Parameters.position(request.after());
        return read(() -> inspector.atomicLongs(prefix, after, Parameters.limit(request.limit())))
                .thenApply(
                        page ->
                                new AtomicLongPage(
                                        group,
                                        page.items().stream()
                                                .map(
                                                        each ->
                                                                new AtomicLongPage.Entry(
                                                                        each.name(),
                                                                        Long.toString(
                                                                                each.value())))
                                                .toList(),
                                        next(page, AtomicLongInfo::name)));
    }

    CompletableFuture<DeleteResult> deleteLatches(DeleteRequest request) {
        return delete(
                request,
                inspector::deleteLatch,
                (prefix, after) ->
                        prefix.isEmpty()
                                ? inspector.deleteAllLatches(after, DELETIONS_PER_REQUEST)
                                : inspector.deleteLatches(prefix, after, DELETIONS_PER_REQUEST),
                LatchInfo::name);
    }

    CompletableFuture<DeleteResult> deleteAtomicLongs(DeleteRequest request) {
        return delete(
                request,
                inspector::deleteAtomicLong,
                (prefix, after) ->
                        prefix.isEmpty()
                                ? inspector.deleteAllAtomicLongs(after, DELETIONS_PER_REQUEST)
                                : inspector.deleteAtomicLongs(prefix, after, DELETIONS_PER_REQUEST),
                AtomicLongInfo::name);
    }

    private <T> CompletableFuture<DeleteResult> delete(
            DeleteRequest request,
            Function<String, CompletableFuture<Boolean>> one,
            BiFunction<String, String, CompletableFuture<Page<T>>> many,
            Function<T, String> nameOf) {
        String name = request.name();
        String prefix = Parameters.deletedPrefix(request.prefix(), request.all());
        if (name != null && prefix == null) {
            return ApiException.validated(() -> one.apply(name))
                    .thenApplyAsync(
                            existed -> new DeleteResult(group, existed ? 1 : 0, null), executor);
        }
        if (name != null || prefix == null) {
            throw ApiException.badRequest("give either a name or a prefix, or all");
        }
        String after = Parameters.position(request.after());
        return ApiException.validated(() -> many.apply(prefix, after))
                .thenApplyAsync(
                        page -> new DeleteResult(group, page.items().size(), next(page, nameOf)),
                        executor);
    }

    private static <T> @Nullable String next(Page<T> page, Function<T, String> nameOf) {
        return page.more()
                ? Parameters.cursor(nameOf.apply(page.items().get(page.items().size() - 1)))
                : null;
    }

    /** Reads the lease first, so that the audit log shows whose it was. */
    CompletableFuture<RevokeResult> revoke(RevokeRequest request) {
        long id = Parameters.decimal("lease", Parameters.required("lease", request.lease()));
        return lease(id)
                .thenCompose(
                        lease ->
                                (request.force()
                                                ? inspector.forceRevokeLease(id)
                                                : inspector.revokeLease(id))
                                        .thenApplyAsync(
                                                existed ->
                                                        new RevokeResult(
                                                                group,
                                                                request.force() || !existed,
                                                                lease),
                                                executor));
    }

    /** Tokens are unique in a group, so the token also selects the kind. */
    CompletableFuture<RevokeLockResult> revokeLock(RevokeLockRequest request) {
        String name = Parameters.required("name", request.name());
        long token = Parameters.decimal("token", Parameters.required("token", request.token()));
        return named(List.of(LockKind.values()), name, new ArrayList<>())
                .thenCompose(page -> revokeHolder(page, name, token));
    }

    private CompletableFuture<RevokeLockResult> revokeHolder(
            LockPage page, String name, long token) {
        for (LockPage.Lock lock : page.locks()) {
            for (LockPage.Participant holder : lock.holders()) {
                if (Long.toString(token).equals(holder.token())) {
                    LockKind kind = kind(lock.kind());
                    return inspector
                            .revokeLock(kind, name, token)
                            .thenCompose(held -> awaitRelease(kind, name, token, 1))
                            .thenApply(
                                    released ->
                                            new RevokeLockResult(
                                                    group, lock.kind(), holder, released));
                }
            }
        }
        throw ApiException.notDone(
                404,
                "NO_SUCH_HOLDER",
                "'"
                        + name
                        + "' lists no holder with token "
                        + token
                        + "; it was released, or the name or token is wrong",
                null);
    }

    /** Doubles the delay, up to the time of one read in total. A failed read confirms nothing. */
    private CompletableFuture<Boolean> awaitRelease(
            LockKind kind, String name, long token, long delayMillis) {
        if (2 * delayMillis > TimeUnit.SECONDS.toMillis(READ_SECONDS)) {
            return CompletableFuture.completedFuture(false);
        }
        return new CompletableFuture<Boolean>()
                .completeOnTimeout(true, delayMillis, TimeUnit.MILLISECONDS)
                .thenComposeAsync(due -> read(() -> inspector.lock(kind, name)), executor)
                .thenApply(lock -> lock.map(LockInfo::holders).orElse(List.of()))
                .thenCompose(
                        holders ->
                                holders.stream().anyMatch(each -> each.token() == token)
                                        ? awaitRelease(kind, name, token, 2 * delayMillis)
                                        : CompletableFuture.completedFuture(true))
                .exceptionally(failure -> false);
    }

    private CompletableFuture<LeasePage.Lease> lease(long id) {
        return read(() -> inspector.lease(id))
                .thenApply(lease -> describe(lease.orElseThrow(() -> noSuchLease(id))));
    }

    private ApiException noSuchLease(long id) {
        return ApiException.notDone(
                404,
                "NO_SUCH_LEASE",
                "group " + group + " has no lease " + id + "; it has ended, or the ID is wrong",
                null);
    }

    /** Also moves the rest of the request off the group's apply thread. */
    private <T> CompletableFuture<T> read(Supplier<CompletableFuture<T>> query) {
        return ApiException.validated(query)
                .copy()
                .orTimeout(READ_SECONDS, TimeUnit.SECONDS)
                .whenCompleteAsync((value, failure) -> {}, executor)
                .exceptionallyCompose(
                        failure ->
                                CompletableFuture.failedFuture(
                                        failure.getCause() instanceof TimeoutException
                                                ? timedOut()
                                                : failure));
    }

    private ApiException timedOut() {
        return ApiException.notDone(
                503,
                "TIMEOUT",
                "group " + group + " did not answer a read in time; check that it has a quorum",
                null);
    }

    private static LockKind kind(String name) {
        for (LockKind kind : LockKind.values()) {
            if (kind.name().equalsIgnoreCase(name.replace('-', '_'))) {
                return kind;
            }
        }
        throw ApiException.badRequest(
                "kind must be one of " + List.of(LockKind.values()) + ": " + name);
    }

    private static LockPage.Lock describe(LockInfo lock) {
        return new LockPage.Lock(
                lock.kind().name(),
                lock.name(),
                lock.capacity(),
                lock.holderCount(),
                lock.holders().stream().map(GroupInspection::describe).toList(),
                lock.waiterCount(),
                lock.waiters().stream().map(GroupInspection::describe).toList());
    }

    private static LockPage.Participant describe(Participant each) {
        return new LockPage.Participant(
                Long.toString(each.leaseId()),
                each.client(),
                each.token() == 0 ? null : Long.toString(each.token()),
                each.permits(),
                each.shared(),
                each.candidate());
    }

    private static LeasePage.Lease describe(LeaseInfo lease) {
        return new LeasePage.Lease(
                Long.toString(lease.id()),
                lease.client(),
                lease.ttl().toMillis(),
                lease.revoked(),
                lease.holding(),
                lease.waiting());
    }
}
