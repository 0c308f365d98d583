package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.coordination.AtomicLongPageRequest;
import dev.lockstep.raft.admin.coordination.CoordinationGroups;
import dev.lockstep.raft.admin.coordination.DeleteKeysRequest;
import dev.lockstep.raft.admin.coordination.DeleteRequest;
import dev.lockstep.raft.admin.coordination.KeyPageRequest;
import dev.lockstep.raft.admin.coordination.KeyRequest;
import dev.lockstep.raft.admin.coordination.PutKeyRequest;
import dev.lockstep.raft.admin.coordination.RevokeLockRequest;
import dev.lockstep.raft.admin.coordination.RevokeRequest;
import dev.lockstep.raft.admin.coordination.WatchRequest;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.platform.NetworkThreads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the coordination group that a request names, and passes the request on.
 *
 * <p>raft-coordination is optional. Only {@link GroupInspection}, {@link MapReader} and {@link
 * KeyDeletion} use it, and they are loaded once a group is known to run its state machine.
 */
final class CoordinationApi implements AutoCloseable {
    private static final String MACHINE =
            "dev.lockstep.raft.coordination.state.CoordinationMachine";
    private static final String DEFAULT_GROUP = "coordination";

    private final RaftHost host;
    private final GroupOperations operations;
    private final Executor executor;

    /** Calls on maps block. The limit on running requests bounds these threads. */
    private final ExecutorService mapCalls =
            Executors.newCachedThreadPool(NetworkThreads.forPool("lockstep-admin-maps"));

    CoordinationApi(RaftHost host, GroupOperations operations, Executor executor) {
        this.host = host;
        this.operations = operations;
        this.executor = executor;
    }

    CoordinationGroups groups() {
        return new CoordinationGroups(
                host.groups().stream()
                        .filter(CoordinationApi::isCoordination)
                        .map(group -> group.id().name())
                        .sorted()
                        .toList());
    }

    CompletableFuture<?> locks(Function<String, @Nullable String> query) {
        return inspect(query.apply("group")).thenCompose(group -> group.locks(query));
    }

    CompletableFuture<?> leases(Function<String, @Nullable String> query) {
        return inspect(query.apply("group")).thenCompose(group -> group.leases(query));
    }

    CompletableFuture<?> ownedLeases(Function<String, @Nullable String> query) {
        return inspect(query.apply("group")).thenCompose(group -> group.ownedLeases(query));
    }

    CompletableFuture<?> maps(Function<String, @Nullable String> query) {
        return inspect(query.apply("group")).thenCompose(group -> group.maps(query));
    }

    CompletableFuture<?> latches(Function<String, @Nullable String> query) {
        return inspect(query.apply("group")).thenCompose(group -> group.latches(query));
    }

    CompletableFuture<?> atomicLongs(AtomicLongPageRequest request) {
        return inspect(request.group()).thenCompose(group -> group.atomicLongs(request));
    }

    CompletableFuture<?> deleteLatches(DeleteRequest request) {
        return inspect(request.group()).thenCompose(group -> group.deleteLatches(request));
    }

    CompletableFuture<?> deleteAtomicLongs(DeleteRequest request) {
        return inspect(request.group()).thenCompose(group -> group.deleteAtomicLongs(request));
    }

    CompletableFuture<?> revokeLock(RevokeLockRequest request) {
        return inspect(request.group()).thenCompose(group -> group.revokeLock(request));
    }

    CompletableFuture<?> revoke(RevokeRequest request) {
        return inspect(request.group()).thenCompose(group -> group.revoke(request));
    }

    CompletableFuture<?> key(KeyRequest request) {
        return read(request.group(), request.map(), map -> map.get(request));
    }

    CompletableFuture<?> keys(KeyPageRequest request) {
        return read(request.group(), request.map(), map -> map.list(request));
    }

    CompletableFuture<?> putKey(PutKeyRequest request) {
        return group(request.group())
                .thenApplyAsync(group -> KeyPut.serve(group, request), mapCalls);
    }

    CompletableFuture<?> deleteKeys(DeleteKeysRequest request) {
        return group(request.group())
                .thenApplyAsync(group -> KeyDeletion.serve(group, request), mapCalls);
    }

    CompletableFuture<?> watch(WatchRequest request) {
        return read(request.group(), request.map(), map -> map.watch(request));
    }

    private CompletableFuture<GroupInspection> inspect(@Nullable String requested) {
        return group(requested).thenApply(group -> new GroupInspection(group, executor));
    }

    private CompletableFuture<?> read(
            @Nullable String requested, String map, Function<MapReader, Object> call) {
        return group(requested).thenApplyAsync(group -> MapReader.read(group, map, call), mapCalls);
    }

    private CompletableFuture<RaftGroup> group(@Nullable String requested) {
        return operations
                .fullReplica(requested != null ? requested : defaultGroup())
                .thenApply(
                        group -> {
                            // Another state machine would take these requests for its own.
                            if (!isCoordination(group)) {
                                throw ApiException.notDone(
                                        409,
                                        "NOT_COORDINATION",
                                        "group "
                                                + group.id()
                                                + " is not a coordination group, so it has no locks, leases or maps",
                                        null);
                            }
                            return group;
                        });
    }

    private String defaultGroup() {
        List<String> names = groups().groups();
        if (names.isEmpty() || names.contains(DEFAULT_GROUP)) {
            return DEFAULT_GROUP;
        }
        if (names.size() > 1) {
            throw ApiException.badRequest(
                    "this node has " + names.size() + " coordination groups; specify the group");
        }
        return names.get(0);
    }

    private static boolean isCoordination(RaftGroup group) {
        return group.stateMachineType().getName().equals(MACHINE);
    }

    @Override
    public void close() {
        mapCalls.shutdownNow();
    }
}
