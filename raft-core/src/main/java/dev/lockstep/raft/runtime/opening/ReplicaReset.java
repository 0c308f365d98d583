package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.group.GroupLifecycle;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Replaces a group's replica with an empty one, behind the handle that the application holds.
 *
 * <p>The replica is isolated before the peers are checked, so it acknowledges nothing that the
 * check misses. The only durable step is the store's atomic removal. After a crash the host
 * therefore has either the old replica, or a new incarnation that has no vote until it replaces the
 * old one.
 *
 * <p>Runs in the group's turns unless noted.
 */
final class ReplicaReset {
    private static final Logger LOG = Loggers.of(ReplicaReset.class);

    private final GroupHandle handle;
    private final GroupContext context;
    private final GroupLifecycle lifecycle;
    private final LoopPlacement.Assignment loops;
    private final EventLoop receiveLoop;
    private final EventLoop logLoop;
    private final GroupCommitWriter writer;
    private final Runnable reopen;
    private final Runnable onFinished;
    private final PendingCall<Void> call;
    private final CompletableFuture<Void> future;
    private boolean finished;

    ReplicaReset(
            GroupHandle handle,
            LoopPlacement.Assignment loops,
            EventLoop receiveLoop,
            EventLoop logLoop,
            GroupCommitWriter writer,
            Runnable reopen,
            Runnable onFinished) {
        this.handle = handle;
        this.context = handle.context();
        this.lifecycle = handle.lifecycle();
        this.loops = loops;
        this.receiveLoop = receiveLoop;
        this.logLoop = logLoop;
        this.writer = writer;
        this.reopen = reopen;
        this.onFinished = onFinished;
        this.call = new PendingCall<>(context.callbacks(), null);
        this.future = call.future();
    }

    static NotDone refused(GroupId group, String cause) {
        return new NotDone(
                NotDone.Reason.REFUSED,
                "group " + group + " was not reset on this host: " + cause + ". Nothing was done");
    }

    /** Starts the reset. Thread-safe. */
    CompletableFuture<Void> start(Supplier<? extends CompletionStage<?>> check) {
        context.turn().post(() -> isolate(check));
        return future;
    }

    private void isolate(Supplier<? extends CompletionStage<?>> check) {
        NotDone refusal = refusal();
        if (refusal != null) {
            finish(refusal);
            return;
        }
        context.coreLoop().unregister(context.group().key(), context.turn());
        // anyOf detaches from the group when the reset ends.
        var unusedStop =
                CompletableFuture.anyOf(lifecycle.stopped(), future)
                        .thenRun(
                                () -> {
                                    if (!future.isDone()) {
                                        finish(interrupted("the group was closed"));
                                    }
                                });
        var unusedCheck =
                CompletableFuture.completedFuture(check)
                        .thenCompose(supplier -> supplier.get().thenRun(() -> {}))
                        .whenComplete(
                                (passed, failure) -> context.turn().post(() -> checked(failure)));
    }

    private @Nullable NotDone refusal() {
        Replica replica = lifecycle.openReplica();
        if (context.isClosing() || lifecycle.isStopped() || lifecycle.isOpening()) {
            return refused(context.group(), "it is being opened or closed");
        }
        if (replica != null && replica.leads()) {
            return refused(context.group(), "this replica leads; transfer the leadership first");
        }
        Configuration members = context.view().configuration();
        return replica != null
                        && members != null
                        && members.membership().replicas().stream()
                                .allMatch(
                                        each ->
                                                each.isWitness()
                                                        || each.equals(replica.core().self()))
                ? refused(context.group(), "no other member has a copy of its state")
                : null;
    }

    private void checked(@Nullable Throwable failure) {
        Throwable refusal = failure == null ? refusal() : failure;
        if (refusal != null) {
            if (lifecycle.openReplica() != null) {
                context.coreLoop().register(context.group().key(), context.turn());
            }
            finish(refusal);
            return;
        }
        context.log()
                .warn(LOG, "Resetting the replica of group {} from its peers", context.group());
        lifecycle.closeForReset();
        // A snapshot that is being written or received would survive the removal.
        loops.whenIdle(() -> receiveLoop.execute(() -> logLoop.execute(this::delete)));
    }

    /** Runs on the log loop, and so before a closed group can be opened again. */
    private void delete() {
        if (lifecycle.isStopped()) {
            return;
        }
        try {
            writer.remove(context.group());
            context.turn().post(this::open);
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            context.turn()
                    .post(
                            () -> {
                                lifecycle.failedToOpen(OpeningFaults.of(e));
                                finish(interrupted("the disk failed: " + e));
                            });
        }
    }

    private void open() {
        if (lifecycle.isStopped()) {
            return;
        }
        lifecycle.forgetReplica();
        handle.catchUp().clear();
        reopen.run();
        lifecycle.submit(
                false,
                replica -> {
                    finish(null);
                    readmit(replica);
                },
                cause -> finish(interrupted(LogText.reason(cause))));
    }

    /** Asks for the old member's place until a leader replicates to the new one. */
    private void readmit(Replica replica) {
        if (!replica.equals(lifecycle.openReplica())
                || replica.core().fault() != null
                || replica.core().lastIndex() > 0) {
            return;
        }
        String node = replica.core().self().node().value();
        var unused =
                handle.operator()
                        .changeMembers(MembershipChange.builder().replace(node).build())
                        .whenComplete(
                                (members, failure) -> {
                                    if (failure != null
                                            || !members.membership()
                                                    .contains(replica.core().self())) {
                                        LOG.debug(
                                                "{} has not rejoined {} yet",
                                                node,
                                                context.group(),
                                                failure);
                                        context.coreLoop()
                                                .after(
                                                        context.options()
                                                                .electionTimeout()
                                                                .toNanos(),
                                                        () -> readmit(replica));
                                    }
                                });
    }

    private OutcomeUnknown interrupted(String cause) {
        return new OutcomeUnknown(
                "the reset of group "
                        + context.group()
                        + " did not finish, and can be repeated once the cause is gone: "
                        + cause);
    }

    private void finish(@Nullable Throwable failure) {
        if (finished) {
            return;
        }
        finished = true;
        onFinished.run();
        call.deliver(
                () -> {
                    if (failure == null) {
                        future.complete(null);
                    } else {
                        Throwable cause =
                                failure instanceof CompletionException ? failure.getCause() : null;
                        future.completeExceptionally(cause == null ? failure : cause);
                    }
                });
    }
}
