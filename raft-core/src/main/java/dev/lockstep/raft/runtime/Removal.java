package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Takes from the log what it keeps of one group, whose replica is closed. */
final class Removal {
    private final GroupId group;
    private final boolean evenOfMember;
    private final LogStore store;
    private final LogWriter writer;
    private final PendingCall<Void> call;
    private final Runnable over;
    private final CompletableFuture<Void> future;

    /** Whether it was begun, or given up before. */
    private final AtomicBoolean decided = new AtomicBoolean();

    /**
     * @param evenOfMember whether it matters not that the group counts on the replica
     * @param callbacks where the future completes
     * @param over called when the group may be opened again; by any thread
     */
    Removal(
            GroupId group,
            boolean evenOfMember,
            LogStore store,
            LogWriter writer,
            Callbacks callbacks,
            Runnable over) {
        this.group = group;
        this.evenOfMember = evenOfMember;
        this.store = store;
        this.writer = writer;
        this.call = new PendingCall<>(callbacks, null);
        this.future = call.future();
        this.over = over;
    }

    CompletableFuture<Void> future() {
        return future;
    }

    /** In the log's loop, when nothing else is at work for the group any more. */
    void run() {
        if (!decided.compareAndSet(false, true)) {
            return;
        }
        RaftException failure;
        try {
            failure = evenOfMember ? null : refusal();
            if (failure == null) {
                writer.remove(group);
            }
        } catch (DiskFullException e) {
            failure =
                    unknown(
                            "the disk has no room to write that down ("
                                    + e.getMessage()
                                    + "); it is done when there is, unless the host ends before");
        } catch (Throwable e) {
            failure = unknown("the disk failed: " + e);
        }
        over.run();
        end(failure);
    }

    /** Its time is over. Where it was begun, it goes on. */
    void expire() {
        if (decided.compareAndSet(false, true)) {
            over.run();
            end(
                    refused(
                            "it hasn't ended here yet, or its state machine, or a snapshot of it,"
                                    + " is still at work"));
        } else {
            end(unknown("the disk hasn't answered in time"));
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
            return refused("who belongs to the group can't be read here: " + e.getMessage());
        }
        return membership == null || !membership.contains(kept.replica())
                ? null
                : refused(
                        kept.replica()
                                + " is a member of it, as far as this log says ("
                                + membership
                                + "). Take it out by a change of the membership first, and let this"
                                + " replica hear of that; or remove it though it is a member, which"
                                + " costs the group what a lost disk does");
    }

    private NotDone refused(String why) {
        return new NotDone(
                NotDone.Reason.REFUSED,
                "group "
                        + group
                        + " was not removed from this host: "
                        + why
                        + ". Nothing was done");
    }

    private OutcomeUnknown unknown(String why) {
        return new OutcomeUnknown(
                "group "
                        + group
                        + " may have been removed from this host, or not: "
                        + why
                        + ". Ask for it again");
    }

    private void end(@Nullable RaftException why) {
        call.deliver(
                () -> {
                    if (why == null) {
                        future.complete(null);
                    } else {
                        future.completeExceptionally(why);
                    }
                });
    }
}
