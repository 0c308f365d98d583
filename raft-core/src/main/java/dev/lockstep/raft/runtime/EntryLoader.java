package dev.lockstep.raft.runtime;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads old entries back from the disk, in a loop of its own. */
final class EntryLoader {
    private static final Logger LOG = LoggerFactory.getLogger(EntryLoader.class);

    private final GroupId group;
    private final Replica replica;
    private final RaftCore core;
    private final LogStore store;
    private final EventLoop readLoop;
    private final GroupTurn turn;
    private final Consumer<Runnable> later;

    /**
     * @param later runs what is to be tried again
     */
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

    /** Whether it is what the log holds there, as far as anything of that is known. */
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

    /** What has left the log since it was asked for needs not be there; anything else must be. */
    private void notLoaded(Effect.Load effect, long termThen, Throwable why) {
        long from = effect.from();
        if (from < core.firstIndex() || core.termAt(from) != termThen) {
            replica.step(new Event.Loaded(from, List.of()));
        } else if (isDamage(why)) {
            replica.step(
                    new Event.Damaged(
                            new LogPosition(termThen, from), damage(termThen, from, why)));
        } else if (why instanceof OutOfMemoryError) { // for now; the disk is as it was
            replica.log()
                    .warn(
                            LOG,
                            "Too little memory to read entries of group {} back; tried again",
                            group);
            later.accept(() -> load(effect, termThen));
        } else {
            replica.fail(LogWriter.faultOf(why));
        }
    }

    private static boolean isDamage(Throwable why) {
        return why instanceof StorageException named
                ? named.fault().code() == Fault.Code.LOG_CORRUPT
                        || named.fault().code() == Fault.Code.LOG_GAP
                : why instanceof IOException;
    }

    private Fault damage(long term, long index, Throwable why) {
        return new Fault(
                Fault.Code.LOG_CORRUPT,
                "entry "
                        + term
                        + ":"
                        + index
                        + " of group "
                        + group
                        + " can't be read on "
                        + core.self()
                        + ": "
                        + why
                        + ". It is asked for at the other members; until a copy is here this"
                        + " replica votes, but doesn't lead, acknowledge or apply from there on. If"
                        + " that lasts, look whether the others run; and check this disk.");
    }
}
