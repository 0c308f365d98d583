package dev.lockstep.raft.storage.wal;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.index.ReplicaLog;
import dev.lockstep.raft.storage.index.Replicas;
import java.util.ArrayList;
import java.util.List;

/**
 * Loads the state that the next appends need into the CPU's cache. With many groups, each append
 * would otherwise wait for about ten cache misses, one after another. The CPU overlaps the misses
 * of a short loop that only reads. Confined to the log writer thread.
 */
final class AppendPrefetcher {
    /** Storing the sum of what was read keeps the JIT compiler from removing the reads. */
    @SuppressWarnings("UnusedVariable")
    private long prefetched;

    void prefetch(Replicas replicas, List<ReplicaWrite> writes) {
        List<ReplicaLog> found = new ArrayList<>(writes.size());
        long sum = 0;
        for (int i = 0; i < writes.size(); i++) {
            ReplicaWrite write = writes.get(i);
            sum += System.identityHashCode(write.group()) + write.entries().size();
        }
        for (int i = 0; i < writes.size(); i++) {
            ReplicaLog replica = replicas.lastAppendedAs(writes.get(i).group());
            if (replica != null) {
                found.add(replica);
            }
        }
        for (int i = 0; i < found.size(); i++) {
            sum += found.get(i).hardState().term() + found.get(i).index().prefetch(0);
        }
        for (int i = 0; i < found.size(); i++) {
            sum += found.get(i).index().prefetch(1);
        }
        for (int i = 0; i < writes.size(); i++) {
            List<Entry> entries = writes.get(i).entries();
            Payload first = entries.isEmpty() ? Payload.EMPTY : entries.get(0).payload();
            sum += first.size() == 0 ? 0 : first.byteAt(0) + first.byteAt(first.size() / 2);
        }
        prefetched = sum;
    }
}
