package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.LogPosition;
import java.util.List;

/**
 * Sends the leader's log to its followers (§3.5) from the cache or from disk, and offers a snapshot if the next entry has been compacted.
 */
final class Replicator {
    private final RaftCore core;
    private final Followers followers;
    private final Witnesses witnesses;

    Replicator(RaftCore core, Followers followers, Witnesses witnesses) {
        this.core = core;
        this.followers = followers;
        this.witnesses = witnesses;
    }

    /**
     * Sends the entries that the follower lacks, as far as its window allows.
     */
    void replicateTo(Progress follower) {
        if (follower.next() <= core.log.base().index()) {
            core.snapshots.offer(follower, followers);
            return;
        }
        long end = witnesses.end(follower);
        while (follower.hasRoom(core.options) && (follower.isProbing() || follower.next() <= end)) {
            long from = follower.next();
            if (from > end) {
                sendEntries(follower, List.of());
            } else if (core.log.caches(from)) {
                if (!Batching.isEnough(core.log.bytesFrom(from), follower, core.options)) {
                    return;
                }
                sendEntries(follower, core.log.cached(from, end, core.options.maxAppendBytes()));
            } else {
                follower.loading(from);
                core.outbox.add(new Effect.Load(from, core.options.maxAppendBytes()));
            }
        }
    }

    private void sendEntries(Progress follower, List<Entry> ofLog) {
        List<Entry> entries = Witnesses.kept(follower, ofLog);
        LogPosition previous = core.log.positionAt(follower.next() - 1);
        core.outbox.send(
                follower.replica,
                new AppendEntries(core.term(), previous, entries, core.commits.committed()));
        follower.sent(entries, core.now());
    }

    /**
     * Sends loaded entries to the followers that wait for them.
     */
    void loaded(long from, List<Entry> entries) {
        for (Progress follower : followers) {
            long end = witnesses.end(follower);
            // If the list is empty, the entries are requested again.
            if (follower.loaded(from) && !entries.isEmpty() && from <= end) {
                sendEntries(follower, firstOf(entries, end));
            }
        }
    }

    /**
     * A page loaded for the state machine may exceed the size of one message.
     */
    private List<Entry> firstOf(List<Entry> entries, long last) {
        int end = 1;
        long bytes = entries.get(0).weightBytes();
        while (end < entries.size()
                && entries.get(end).index() <= last
                && bytes + entries.get(end).weightBytes() <= core.options.maxAppendBytes()) {
            bytes += entries.get(end).weightBytes();
            end++;
        }
        return entries.subList(0, end);
    }
}
