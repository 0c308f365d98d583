package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.request.ExpiringMachine;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.TimeUnit;

/**
 * Repeats a read after the next entry while it shows data that should have been deleted before the
 * read began. Later deadlines do not count, so steady expiries cannot starve a read.
 */
record OverdueReads(ExpiringMachine machine, GroupContext context, ReplicaReads reads)
        implements Applier.ResponseCheck {
    @Override
    public boolean confirmOrRetry(
            PendingRead<?> read, Payload query, Payload response, long index) {
        if (!read.isCurrent()) {
            return true;
        }
        long waitedNanos = context.clock().nanoTime() - read.startNanos;
        long startMillis =
                context.view().logTimeMillis(context.clock())
                        - TimeUnit.NANOSECONDS.toMillis(waitedNanos);
        if (!machine.showsOverdue(query, response, startMillis)) {
            return true;
        }
        context.turn().post(() -> reads.read(read, ReadLevel.sequential(index + 1)));
        return false;
    }
}
