package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.runtime.apply.CaptureTurns;
import dev.lockstep.raft.runtime.apply.HashBudget;
import dev.lockstep.raft.runtime.apply.StateHashing;
import dev.lockstep.raft.runtime.snapshot.SnapshotMemory;
import dev.lockstep.raft.runtime.subscription.EventMemory;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjLongConsumer;

/**
 * The budgets and counters that all groups of a host use together.
 *
 * @param heldMessages the messages that wait for a sync
 * @param followersBesideWitness the full voters that do not lead their group, which has a witness
 */
public record SharedAccounts(
        EventMemory events,
        SnapshotMemory snapshots,
        MemoryBudget.Account heldMessages,
        HashBudget hashing,
        CaptureTurns hashTurns,
        AtomicInteger followersBesideWitness) {
    SharedAccounts(MemoryBudget budget, ObjLongConsumer<Runnable> timer) {
        this(
                new EventMemory(budget),
                new SnapshotMemory(budget, timer),
                budget.account(MemoryUse.OUTGOING),
                HashBudget.ofHost(),
                new CaptureTurns(StateHashing.MAX_CAPTURES, timer),
                new AtomicInteger());
    }
}
