package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Slows the leader of a follower that is short of memory. The follower drops appends as if the
 * network had lost them, so the leader's window fills while heartbeats continue.
 *
 * <p>Once there is memory, the core is given two empty appends that the leader could have sent. It
 * acknowledges the position before the dropped entries and rejects the one after them. A probing
 * leader resumes on the first response, and a pipelining one on the second, so neither waits for
 * its retransmission timeout. Confined to the core loop.
 */
final class AppendThrottle {
    private final RaftCore core;
    private final ReplicaMemory memory;
    private @Nullable Dropped dropped;

    private record Dropped(
            ReplicaId leader,
            long term,
            LogPosition previous,
            LogPosition last,
            long commit,
            long bytes) {}

    AppendThrottle(RaftCore core, ReplicaMemory memory) {
        this.core = core;
        this.memory = memory;
    }

    /** Returns whether the append must not reach the core. */
    boolean drops(ReplicaId from, AppendEntries append) {
        List<Entry> entries = append.entries();
        if (entries.isEmpty() || append.term() < core.term()) {
            return false;
        }
        if (!holds(append.previous().term(), append.previous().index())) {
            // A rejection would make the leader resend at once.
            return dropped != null && dropped.term() == append.term();
        }
        Entry last = entries.get(entries.size() - 1);
        if (holds(last.term(), last.index())) {
            return false;
        }
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            bytes += entries.get(i).weightBytes();
        }
        dropped =
                memory.mayReceive(bytes)
                        ? null
                        : new Dropped(
                                from,
                                append.term(),
                                append.previous(),
                                last.position(),
                                append.commit(),
                                bytes);
        return dropped != null;
    }

    private boolean holds(long term, long index) {
        return index < core.firstIndex() || core.termAt(index) == term;
    }

    boolean isWaiting() {
        return dropped != null;
    }

    /** Asks for the dropped entries if they fit now. Heartbeats ensure that this is called. */
    void resume(Consumer<Event> step) {
        Dropped missing = dropped;
        if (missing == null) {
            return;
        }
        if (missing.term() != core.term() || !missing.leader().equals(core.leader())) {
            dropped = null;
        } else if (memory.mayReceive(missing.bytes())) {
            dropped = null;
            step.accept(emptyAppend(missing, missing.previous()));
            step.accept(emptyAppend(missing, missing.last()));
        }
    }

    private static Event emptyAppend(Dropped missing, LogPosition after) {
        return new Event.Received(
                missing.leader(),
                new AppendEntries(missing.term(), after, List.of(), missing.commit()));
    }
}
