package dev.lockstep.raft.runtime.proposal;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.log.GroupAccount;
import dev.lockstep.raft.runtime.queue.ApplyLoad;
import dev.lockstep.raft.runtime.queue.ResultSize;
import dev.lockstep.raft.runtime.request.Completion;
import dev.lockstep.raft.runtime.request.ResultReceiver;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a leader has the memory to hold or append a proposal. Confined to the core loop.
 *
 * <p>It also bounds the expected results in flight, by narrowing the window of appended commands
 * according to {@code ResultSize}. {@code ResultMemoryTest} asserts the effect.
 */
public final class ProposalMemory {
    private final CoreStatus core;
    private final ProposalValidator validator;
    private final GroupAccount log;
    private final MemoryBudget budget;
    private final ResultSize resultSize;
    private @Nullable GroupAccount held;
    private final long resultWindowBytes;

    /**
     * Creates the checks for one replica.
     *
     * @param log the account of the replica's entries that cannot be evicted
     */
    public ProposalMemory(
            CoreStatus core,
            ProposalValidator validator,
            GroupAccount log,
            MemoryBudget budget,
            ApplyLoad load) {
        this.core = core;
        this.validator = validator;
        this.log = log;
        this.resultWindowBytes = ResultAccount.windowBytes(budget);
        this.budget = budget;
        this.resultSize = load.resultSize();
    }

    boolean mayAppend(EntryKind kind, Payload payload) {
        return allows(log, core.pinnedBytes(), kind, payload);
    }

    boolean mayHold(long heldBytes, EntryKind kind, Payload payload) {
        return allows(held(), heldBytes, kind, payload);
    }

    /** Returns whether a further result of the expected size may be under way. */
    boolean mayAwaitResult(long inFlight) {
        return inFlight < 2 || inFlight * resultSize.bytes() < resultWindowBytes;
    }

    /** Returns whether the receiver of a proposal's result can take one of the expected size. */
    boolean hasSpaceForResult(Completion completion, EntryKind kind, Payload payload) {
        long resultBytes = resultSize.bytes();
        ResultReceiver receiver =
                resultBytes > ResultAccount.SMALL_BYTES ? completion.receiver() : null;
        return receiver == null
                || receiver.hasRoom(resultBytes)
                || validator.isEssential(kind, payload);
    }

    /** Returns the account of the forwarded proposals that are held. */
    GroupAccount held() {
        if (held == null) {
            held = new GroupAccount(budget, MemoryUse.REQUESTS);
        }
        return held;
    }

    private boolean allows(GroupAccount account, long heldBytes, EntryKind kind, Payload payload) {
        long bytes = (long) Entry.OVERHEAD_BYTES + payload.size();
        return account.allows(heldBytes, bytes)
                || (validator.isEssential(kind, payload)
                        && account.allowsEssential(heldBytes, bytes));
    }
}
