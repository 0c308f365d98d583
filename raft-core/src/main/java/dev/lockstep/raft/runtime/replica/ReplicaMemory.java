package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.log.EntryCacheLimiter;
import dev.lockstep.raft.runtime.log.GroupAccount;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.runtime.turn.GroupTurn;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import org.jspecify.annotations.Nullable;

/**
 * Charges a replica's entries to the host's budget once per turn: those that cannot be evicted,
 * those that can, and those that the state machine has been given.
 *
 * <p>A leader must keep what is unsynced or uncommitted, and refuses proposals when that is too
 * much. A follower can evict whatever it has synced, so only its own disk can hold it up.
 *
 * <p>Confined to the core loop.
 */
public final class ReplicaMemory extends EntryCacheLimiter.Account {
    private final RaftCore core;
    private final CoreLoop loop;
    private final GroupTurn turn;
    private final GroupAccount pinned;
    private final GroupAccount applying;

    /** This replica's part of the host's total for followers. */
    private long followerBytes;

    /** The charge for an entry that exceeded the limit, from its request until it is dispatched. */
    private MemoryBudget.@Nullable Account nextEntry;

    private boolean closed;

    ReplicaMemory(RaftCore core, CoreLoop loop, GroupTurn turn) {
        this.core = core;
        this.loop = loop;
        this.turn = turn;
        this.pinned = new GroupAccount(loop.budget(), MemoryUse.LOG);
        this.applying = new GroupAccount(loop.budget(), MemoryUse.APPLY);
    }

    /** Returns the account of the entries that cannot be evicted. */
    public GroupAccount pinned() {
        return pinned;
    }

    /** Returns whether a follower may append entries of this size. */
    boolean mayReceive(long bytes) {
        long held = core.pinnedBytes();
        if (pinned.allows(held, bytes)) {
            return true;
        }
        chargeEntries(); // the host's total must include the earlier appends of this turn
        return loop.logMemory().followersAreBelowMinimum();
    }

    /** Returns whether other groups may need the memory that the next sync releases. */
    boolean awaitsDisk() {
        return core.pinnedBytes() >= GroupAccount.UNIT_BYTES && pinned.isInDemand();
    }

    /** Returns whether other groups may need the memory that the state machine releases next. */
    boolean awaitsStateMachine() {
        return core.applyingBytes() >= GroupAccount.UNIT_BYTES && applying.isInDemand();
    }

    /**
     * Tells the core how much it may dispatch. A stuck state machine keeps its entries, so one
     * group never gets more than a batch, or a single larger entry.
     */
    void beforeDrain() {
        long limit = GroupAccount.batchLimitBytes(loop.budget(), applying.chargedBytes());
        core.controls()
                .limitApplyingBytes(nextEntry == null ? limit : Math.max(limit, nextEntry.bytes()));
    }

    @Override
    protected long cachedBytes() {
        return core.logHeapBytes() - core.pinnedBytes();
    }

    @Override
    protected void freeMemory() {
        core.controls().freeMemory();
    }

    void settleAccounts() {
        if (closed) {
            return;
        }
        chargeEntries();
        loop.cache().used(this);
        long blocked = core.blockedApplyBytes();
        if (nextEntry != null
                && (blocked == 0 || nextEntry.bytes() > 0 && nextEntry.bytes() < blocked)) {
            nextEntry.close();
            nextEntry = null;
        }
        if (nextEntry == null && blocked > 0) {
            nextEntry = loop.budget().account(MemoryUse.APPLY);
            nextEntry.chargeWhenFree(blocked, () -> turn.post(() -> {}));
        }
    }

    /** Replaces a reservation with the charge for the entries that are being applied. */
    void dispatched(MemoryBudget.Account reservation) {
        applying.set(core.applyingBytes(), reservation);
    }

    /** Returns the charge for the entries that are being applied. Thread-safe. */
    public long applyingBytes() {
        return applying.chargedBytes();
    }

    /** Updates the charges for the entries that cannot be evicted or are being applied. */
    void chargeEntries() {
        if (closed) {
            return;
        }
        pinned.set(core.pinnedBytes());
        if (nextEntry != null && core.applyingBytes() > 0) {
            dispatched(nextEntry);
            nextEntry = null;
        }
        applying.set(core.applyingBytes());
        countAsFollower(core.role() == Role.LEADER ? 0 : pinned.chargedBytes());
    }

    private void countAsFollower(long bytes) {
        if (bytes != followerBytes) {
            loop.logMemory().addFollowerBytes(bytes - followerBytes);
            followerBytes = bytes;
        }
    }

    void close() {
        closed = true;
        if (nextEntry != null) {
            nextEntry.close();
        }
        pinned.close();
        applying.close();
        countAsFollower(0);
        loop.cache().closed(this);
    }
}
