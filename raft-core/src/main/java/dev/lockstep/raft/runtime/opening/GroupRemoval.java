package dev.lockstep.raft.runtime.opening;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Deletes the stored replica of a closed group. */
final class GroupRemoval {
    private final GroupId group;
    private final boolean evenIfMember;
    private final LogStore store;
    private final GroupCommitWriter writer;
    private final PendingCall<Void> call;
    private final Consumer<Boolean> onFinished;
    private final CompletableFuture<Void> future;

    /** Set when the removal starts or expires, whichever comes first. */
    private final AtomicBoolean decided = new AtomicBoolean();

    /**
     * Creates a removal.
     *
     * @param evenIfMember whether to delete the replica even if it is still a member
     * @param onFinished told whether it was deleted, on any thread, once it may be opened again
     */
    GroupRemoval(
            GroupId group,
            boolean evenIfMember,
            LogStore store,
            GroupCommitWriter writer,
            Callbacks callbacks,
            Consumer<Boolean> onFinished) {
        this.group = group;
        this.evenIfMember = evenIfMember;
        this.store = store;
        this.writer = writer;
        this.call = new PendingCall<>(callbacks, null);
        this.future = call.future();
        this.onFinished = onFinished;
    }

    CompletableFuture<Void> future() {
        return future;
    }

    /** Deletes the replica. Called on the log loop after the group's other work has finished. */
    void run() {
        if (!decided.compareAndSet(false, true)) {
            return;
        }
        RaftException failure;
        try {
            failure = evenIfMember ? null : refusal();
            if (failure == null) {
                writer.remove(group);
            }
        } catch (DiskFullException e) {
            failure =
                    unknown(
                            "the disk is too full to record the removal ("
                                    + e.getMessage()
                                    + "); it completes once there is free space, unless the "
                                    + "host stops first");
        } catch (Throwable e) {
            JvmErrors.rethrow(e);
            failure = unknown("the disk failed: " + e);
        }
        onFinished.accept(failure == null);
        end(failure);
    }

    /** Fails the future at the deadline. A removal that has started continues. */
    void expire() {
        if (decided.compareAndSet(false, true)) {
            onFinished.accept(false);
            end(
                    refused(
                            "its replica, its state machine or a snapshot of it is "
                                    + "still running"));
        } else {
            end(unknown("the disk did not respond in time"));
        }
    }

    private @Nullable NotDone refusal() {
        for (StoredReplica kept : store.replicas()) {
            if (kept.group().equals(group)) {
                return refusal(kept);
            }
        }
        return null;
    }

    private @Nullable NotDone refusal(StoredReplica kept) {
        Membership membership;
        try {
            membership = store.replica(group, kept.replica().isWitness()).membership();
        } catch (IOException e) {
            return refused("its membership cannot be read: " + e.getMessage());
        }
        return membership == null || !membership.contains(kept.replica())
                ? null
                : refused(
                        kept.replica()
                                + " is a member of it according to the local log (members: "
                                + membership.replicas()
                                + "). Remove it with 'lockstep members remove "
                                + kept.replica().node()
                                + " --group "
                                + group
                                + "' or changeMembers"
                                + " first and wait until this "
                                + "replica learns of that, or call removeThoughMember, which "
                                + "affects the group like a lost disk");
    }

    private NotDone refused(String cause) {
        return new NotDone(
                NotDone.Reason.REFUSED,
                "group "
                        + group
                        + " was not removed from this host: "
                        + cause
                        + ". Nothing was done");
    }

    private OutcomeUnknown unknown(String cause) {
        return new OutcomeUnknown(
                "group "
                        + group
                        + " may or may not have been removed from this host: "
                        + cause
                        + ". Retry the removal");
    }

    private void end(@Nullable RaftException cause) {
        call.deliver(
                () -> {
                    if (cause == null) {
                        future.complete(null);
                    } else {
                        future.completeExceptionally(cause);
                    }
                });
    }
}
