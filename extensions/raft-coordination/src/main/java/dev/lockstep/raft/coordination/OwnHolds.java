package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.QueueLock.Hold;
import dev.lockstep.raft.coordination.QueueLock.Holder;
import dev.lockstep.raft.coordination.client.lease.LossWatch;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The holds of one thread. Other threads may only read {@link #all}, and remove from it. */
final class OwnHolds {
    final Map<Holder, Hold> all = new ConcurrentHashMap<>(4);

    /** Each hold is either watched or known to be lost. */
    private LossWatch watch = new LossWatch();

    private final Map<Holder, Hold> lost = new LinkedHashMap<>();

    /** Adds a hold, and returns the one that it replaces. */
    @Nullable Hold put(Holder holder, Hold hold) {
        watch(holder, hold);
        return all.put(holder, hold);
    }

    private void watch(Holder holder, Hold hold) {
        if (!hold.handle().addTo(watch)) {
            lost.put(holder, hold);
        }
    }

    /**
     * Returns the refusal of a write, or null. A lost hold refuses every write of its task, until
     * the thread unlocks or has been told of the loss.
     */
    @Nullable LockLostException refusalOfWrite() {
        if (watch.mayHaveLoss()) {
            watch = new LossWatch();
            lost.clear();
            all.forEach(this::watch);
        }
        for (var entries = lost.entrySet().iterator(); entries.hasNext(); ) {
            Map.Entry<Holder, Hold> entry = entries.next();
            Hold hold = entry.getValue();
            if (hold.sawLoss || !hold.equals(all.get(entry.getKey()))) {
                entries.remove();
            } else if (Objects.equals(hold.task, RunningTask.identity())) {
                return new LockLostException(
                        "nothing was written, because this thread has lost lock "
                                + entry.getKey().request().name()
                                + " ("
                                + hold.handle().lossReason()
                                + "); unlock it before you write again. To let a lock expire on"
                                + " purpose, take it as a Permit");
            }
        }
        return null;
    }
}
