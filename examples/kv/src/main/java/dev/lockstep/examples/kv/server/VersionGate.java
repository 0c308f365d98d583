package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Request;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Refuses operations that would halt a replica on older code. A version is usable if the store has
 * applied an entry of that version, or if all members advertise it.
 */
final class VersionGate {
    private static final Payload EMPTY_QUERY = new Request.Query(0, List.of()).toPayload();

    /** Gives the leader time to enable a version while this node is still connecting to a peer. */
    private static final Executor GRACE_PERIOD =
            CompletableFuture.delayedExecutor(250, TimeUnit.MILLISECONDS, Runnable::run);

    private final RaftGroup group;
    private final KvStore store;
    private final Executor recheck;

    VersionGate(RaftGroup group, KvStore store) {
        this(group, store, GRACE_PERIOD);
    }

    VersionGate(RaftGroup group, KvStore store, Executor recheck) {
        this.group = group;
        this.store = store;
        this.recheck = recheck;
    }

    /**
     * Passes the usable operations to the runner and replies to the others with an error.
     *
     * @return the encoded replies; operations beyond the last reply were not run
     */
    CompletableFuture<List<ByteBuffer>> run(
            List<Operation> operations,
            Function<List<Operation>, CompletableFuture<List<ByteBuffer>>> runner) {
        int needed = 1;
        for (Operation operation : operations) {
            needed = Math.max(needed, operation.version());
        }
        if (needed <= store.version()) {
            return runner.apply(operations);
        }
        return awaitVersion(needed)
                .thenCompose(
                        usable -> {
                            List<Operation> allowed =
                                    operations.stream()
                                            .filter(each -> each.version() <= usable)
                                            .toList();
                            CompletableFuture<List<ByteBuffer>> results =
                                    allowed.isEmpty()
                                            ? CompletableFuture.completedFuture(List.of())
                                            : runner.apply(allowed);
                            return results.thenApply(
                                    replies -> withRefusals(operations, usable, replies));
                        });
    }

    private CompletableFuture<Integer> awaitVersion(int needed) {
        return usableVersion()
                .thenCompose(
                        usable ->
                                usable >= needed
                                        ? CompletableFuture.completedFuture(usable)
                                        : CompletableFuture.runAsync(() -> {}, recheck)
                                                .thenCompose(elapsed -> usableVersion()));
    }

    /** Reads first, because a lagging replica may lack the enabling entry or a new member. */
    private CompletableFuture<Integer> usableVersion() {
        return group.read(EMPTY_QUERY)
                .thenApply(caughtUp -> Math.max(store.version(), group.lowestApplicationVersion()));
    }

    private static List<ByteBuffer> withRefusals(
            List<Operation> operations, int usable, List<ByteBuffer> replies) {
        List<ByteBuffer> all = new ArrayList<>();
        Iterator<ByteBuffer> next = replies.iterator();
        for (Operation operation : operations) {
            if (operation.version() > usable) {
                all.add(refusal(operation.version()));
            } else if (next.hasNext()) {
                all.add(next.next());
            } else {
                break;
            }
        }
        return all;
    }

    private static ByteBuffer refusal(int version) {
        return Reply.failure(
                        "TRYAGAIN nothing was done: this command needs application version "
                                + version
                                + "; retry when every member is upgraded, running and not pinned by --application-version")
                .encode();
    }
}
