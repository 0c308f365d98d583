package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.log.GroupAccount;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.runtime.plugin.StoreReads;
import dev.lockstep.raft.runtime.turn.CoreDriver;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;

/**
 * Reads entries that are no longer cached from the log store, on the read loop. A page shrinks when
 * memory is short, and one that the budget refuses is dropped and read again: at once if it can
 * shrink, otherwise when it fits.
 */
final class EntryLoader {
    private static final Logger LOG = Loggers.of(EntryLoader.class);

    private final GroupId group;
    private final CoreDriver driver;
    private final ReplicaMemory memory;
    private final CoreStatus core;
    private final LogStore store;
    private final EventLoop readLoop;
    private final GroupContext context;

    /** One account for each read in progress. Confined to the core loop. */
    private List<MemoryBudget.Account> pages = Collections.emptyList();

    private volatile boolean closed;

    EntryLoader(
            CoreDriver driver,
            ReplicaMemory memory,
            GroupContext context,
            LogStore store,
            EventLoop readLoop) {
        this.group = context.group();
        this.driver = driver;
        this.memory = memory;
        this.core = driver.core();
        this.store = store;
        this.readLoop = readLoop;
        this.context = context;
    }

    /** Returns whether a repair copy matches what the store still knows about that entry. */
    boolean isCopy(Entry entry) {
        return store.isCopy(group, entry);
    }

    void load(Effect.Load effect) {
        load(effect, core.termAt(effect.from()));
    }

    private void load(Effect.Load effect, long termThen) {
        if (!closed) {
            MemoryBudget.Account page = context.coreLoop().budget().account(MemoryUse.APPLY);
            pages = pages.isEmpty() ? new ArrayList<>() : pages;
            pages.add(page);
            readLoop.execute(() -> read(effect, termThen, page, pageBytes(effect)));
        }
    }

    private int pageBytes(Effect.Load effect) {
        long limit = GroupAccount.batchLimitBytes(context.coreLoop().budget(), 0);
        return (int) Math.min(effect.maxBytes(), limit);
    }

    /**
     * Reads a page. Its first entry can have any size, so it is charged after the read. Only one
     * read at a time can exceed the budget in this way.
     */
    private void read(Effect.Load effect, long termThen, MemoryBudget.Account page, int maxBytes) {
        if (closed) {
            return;
        }
        try {
            List<Entry> entries = StoreReads.entries(store, group, effect.from(), maxBytes);
            long bytes =
                    GroupAccount.wholeUnits(entries.stream().mapToLong(Entry::weightBytes).sum());
            if (bytes > page.bytes()) {
                page.set(0);
                if (!page.tryCharge(bytes)) {
                    // Others took the memory during the read, and may keep it.
                    int smaller = Math.min(maxBytes, pageBytes(effect));
                    Runnable again =
                            () -> readLoop.execute(() -> read(effect, termThen, page, smaller));
                    if (entries.size() > 1 && smaller < maxBytes) {
                        again.run();
                    } else {
                        page.chargeWhenFree(bytes, again);
                    }
                    return;
                }
            }
            finish(page, () -> driver.step(new Event.Loaded(effect.from(), entries)));
        } catch (Throwable e) {
            finish(page, () -> notLoaded(effect, termThen, e));
        }
    }

    /**
     * Delivers the outcome, and releases the page once the replica is charged for what it keeps.
     */
    private void finish(MemoryBudget.Account page, Runnable outcome) {
        context.turn()
                .post(
                        () -> {
                            try {
                                pages.remove(page);
                                outcome.run();
                            } finally {
                                memory.dispatched(page);
                            }
                        });
    }

    /** Cancels the reads that have not started. */
    void close() {
        closed = true;
        pages.forEach(MemoryBudget.Account::close);
        pages.clear();
    }

    /**
     * Handles a failed read, which is harmless if the entry was compacted or truncated meanwhile.
     */
    private void notLoaded(Effect.Load effect, long termThen, Throwable cause) {
        long from = effect.from();
        if (from < core.firstIndex() || core.termAt(from) != termThen) {
            driver.step(new Event.Loaded(from, List.of()));
        } else if (isCorruption(cause)) {
            JvmErrors.rethrow(cause);
            driver.step(
                    new Event.EntryCorrupt(
                            new LogPosition(termThen, from),
                            corruptionFault(termThen, from, cause)));
        } else if (cause instanceof OutOfMemoryError) { // transient, and not a disk failure
            context.log()
                    .warn(LOG, "Out of memory while reading entries of group {}; retrying", group);
            context.coreLoop()
                    .after(
                            context.options().heartbeatInterval().toNanos(),
                            () -> load(effect, termThen));
        } else {
            JvmErrors.rethrow(cause);
            driver.step(new Event.Failed(GroupCommitWriter.faultOf(cause)));
        }
    }

    private static boolean isCorruption(Throwable cause) {
        return cause instanceof StorageException named
                ? named.fault().code() == Fault.Code.LOG_CORRUPT
                        || named.fault().code() == Fault.Code.LOG_GAP
                : cause instanceof IOException;
    }

    private Fault corruptionFault(long term, long index, Throwable cause) {
        return new Fault(
                Fault.Code.LOG_CORRUPT,
                "entry "
                        + term
                        + ":"
                        + index
                        + " of group "
                        + group
                        + " cannot be read on "
                        + core.self()
                        + ": "
                        + cause
                        + ". A copy is being requested from the other members. Until it "
                        + "arrives, this replica votes but does not lead, and does not "
                        + "acknowledge or apply entries from that index on. Check this disk, "
                        + "and if the fault persists, check that the other members are running.");
    }
}
