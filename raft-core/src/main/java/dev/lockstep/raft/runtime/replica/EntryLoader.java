package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.log.GroupCommitWriter;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.JvmErrors;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;

/** Reads entries that are no longer cached from the log store, on the read loop. */
final class EntryLoader {
    private static final Logger LOG = Loggers.of(EntryLoader.class);

    private final GroupId group;
    private final Replica replica;
    private final RaftCore core;
    private final LogStore store;
    private final EventLoop readLoop;
    private final GroupTurn turn;
    private final Consumer<Runnable> later;

    /** Creates a loader that schedules retries through {@code later}. */
    EntryLoader(
            GroupId group,
            Replica replica,
            RaftCore core,
            LogStore store,
            EventLoop readLoop,
            GroupTurn turn,
            Consumer<Runnable> later) {
        this.group = group;
        this.replica = replica;
        this.core = core;
        this.store = store;
        this.readLoop = readLoop;
        this.turn = turn;
        this.later = later;
    }

    /** Returns whether a repair copy matches what the store still knows about that entry. */
    boolean isCopy(Entry entry) {
        return store.isCopy(group, entry);
    }

    void load(Effect.Load effect) {
        load(effect, core.termAt(effect.from()));
    }

    private void load(Effect.Load effect, long termThen) {
        long from = effect.from();
        readLoop.execute(
                () -> {
                    try {
                        List<Entry> entries = store.read(group, from, effect.maxBytes());
                        turn.post(() -> replica.step(new Event.Loaded(from, entries)));
                    } catch (Throwable e) {
                        turn.post(() -> notLoaded(effect, termThen, e));
                    }
                });
    }

    /**
     * Handles a failed read, which is harmless if the entry was compacted or truncated meanwhile.
     */
    private void notLoaded(Effect.Load effect, long termThen, Throwable cause) {
        long from = effect.from();
        if (from < core.firstIndex() || core.termAt(from) != termThen) {
            replica.step(new Event.Loaded(from, List.of()));
        } else if (isCorruption(cause)) {
            JvmErrors.rethrow(cause);
            replica.step(
                    new Event.Damaged(
                            new LogPosition(termThen, from),
                            corruptionFault(termThen, from, cause)));
        } else if (cause instanceof OutOfMemoryError) { // transient, and not a disk failure
            replica.log()
                    .warn(LOG, "Out of memory while reading entries of group {}; retrying", group);
            later.accept(() -> load(effect, termThen));
        } else {
            JvmErrors.rethrow(cause);
            replica.fail(GroupCommitWriter.faultOf(cause));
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
