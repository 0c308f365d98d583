package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.HashBudget;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.snapshot.SnapshotMemory;
import dev.lockstep.raft.runtime.subscription.EventMemory;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.function.ObjLongConsumer;

/**
 * The budgets that all groups of a host use together.
 *
 * @param heldMessages the messages that wait for a sync
 */
public record SharedAccounts(
        EventMemory events,
        SnapshotMemory snapshots,
        MemoryBudget.Account heldMessages,
        HashBudget hashing,
        CaptureTurns hashTurns) {
    SharedAccounts(MemoryBudget budget, ObjLongConsumer<Runnable> timer) {
        this(
                new EventMemory(budget),
                new SnapshotMemory(budget, timer),
                budget.account(MemoryUse.OUTGOING),
                HashBudget.ofHost(),
                new CaptureTurns(StateHashing.MAX_CAPTURES, timer));
    }
}
