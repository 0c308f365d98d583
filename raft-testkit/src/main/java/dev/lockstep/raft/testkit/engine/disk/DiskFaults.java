package dev.lockstep.raft.testkit.engine.disk;

import dev.lockstep.raft.testkit.disk.DiskLatency;
import dev.lockstep.raft.testkit.engine.SimulatedCrash;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Controls the failures and latency of a {@link SimulatedDisk}. This class is not thread-safe. */
public final class DiskFaults {
    private static final long NEVER = Long.MAX_VALUE;

    private final VirtualTime time;
    private final SeededRandom random;
    private final String disk;
    private final Map<DiskOperation, Long> counts = new EnumMap<>(DiskOperation.class);
    private DiskLatency latency = DiskLatency.NONE;
    private Predicate<String> failingSyncs = file -> false;
    private boolean failNextSync;
    private boolean failNextRead;
    private long hangNanos;
    private long failedSyncs;
    private long injected;
    private long refused;
    private long operations;
    private long crashAt = NEVER;
    private DiskOperation crashIn = DiskOperation.LIST;
    private Runnable onCrash = () -> {};
    private @Nullable String death;

    DiskFaults(VirtualTime time, SeededRandom random, String disk) {
        this.time = time;
        this.random = random;
        this.disk = disk;
    }

    public void setLatency(DiskLatency now) {
        latency = now;
    }

    /** Fails every sync of a file whose name matches. The directory's name is the empty string. */
    public void failSyncs(Predicate<String> files) {
        failingSyncs = files;
    }

    /** Fails the next sync. */
    public void failNextSync() {
        failNextSync = true;
    }

    /** Fails the next read. */
    public void failNextRead() {
        failNextRead = true;
    }

    /** Adds a delay to the next operation. */
    public void hang(long nanos) {
        hangNanos = nanos;
    }

    /** Returns the number of sync and read failures injected so far. */
    public long injected() {
        return injected;
    }

    /**
     * Schedules a {@link SimulatedCrash} before, during or after a future operation.
     *
     * @param operations the operation to crash in; 1 is the next
     * @param action runs just before the crash is thrown, so that it can stop the rest of the
     *     process
     */
    public void crashAfter(long operations, Runnable action) {
        crashAt = this.operations + operations;
        onCrash = action;
    }

    /** Returns the number of operations so far, across all restarts. */
    public long operations() {
        return operations;
    }

    /** Returns the number of operations of one kind so far. */
    public long count(DiskOperation operation) {
        return counts.getOrDefault(operation, 0L);
    }

    /** Accounts for an operation, and returns whether the process must crash during or after it. */
    boolean before(DiskOperation operation, String file) {
        String dead = death;
        if (dead != null) {
            throw new SimulatedCrash("disk " + disk + ", " + dead);
        }
        operations++;
        counts.merge(operation, 1L, Long::sum);
        time.trace().add(operation.name().hashCode() + 31L * file.hashCode());
        long takes = latencyNanos(operation);
        time.spend(takes + hangNanos);
        hangNanos = 0;
        if (latency.stuckChance() > 0 && takes >= latency.stuckNanos()) {
            time.sometimes().hit("disk stuck in a sync");
        }
        boolean crashes = operations >= crashAt;
        crashIn = operation;
        if (crashes && random.nextBoolean() || crashes && operation == DiskOperation.READ) {
            crash();
        }
        return crashes;
    }

    void after(boolean crashes) {
        if (crashes) {
            crash();
        }
    }

    /** Returns the number of failed syncs so far. */
    public long failedSyncs() {
        return failedSyncs;
    }

    boolean syncFails(String file) {
        boolean fails = failNextSync || failingSyncs.test(file);
        failNextSync = false;
        if (fails) {
            failedSyncs++;
            injected++;
            time.recent().note(() -> "disk " + disk + ": a sync fails");
        }
        return fails;
    }

    boolean readFails(String file) {
        boolean fails = failNextRead;
        failNextRead = false;
        if (fails) {
            injected++;
            time.recent().note(() -> "disk " + disk + ": a read fails");
        }
        return fails;
    }

    /** Counted apart from injected errors, because a full disk must not halt a replica. */
    void full() {
        refused++;
        time.recent().note(() -> "disk " + disk + " is full");
    }

    void readOnly() {
        refused++;
        time.recent().note(() -> "disk " + disk + " is read-only");
    }

    /** Returns the number of operations refused because the disk was full or read-only. */
    public long refused() {
        return refused;
    }

    /** Cancels all pending failures, hangs and crashes. The latency is unchanged. */
    public void clear() {
        failNextSync = false;
        failNextRead = false;
        hangNanos = 0;
        failingSyncs = file -> false;
        crashAt = NEVER;
    }

    void die(String how) {
        death = how;
        crashAt = NEVER;
    }

    void revive() {
        death = null;
    }

    private void crash() {
        long at = operations;
        time.sometimes().hit("crash in " + crashIn);
        die("operation " + at);
        onCrash.run();
        onCrash = () -> {};
        throw new SimulatedCrash("disk " + disk + ", operation " + at);
    }

    private long latencyNanos(DiskOperation operation) {
        if (operation != DiskOperation.SYNC && operation != DiskOperation.SYNC_DIRECTORY) {
            return random.nextLong(latency.callNanos() + 1);
        }
        long least = latency.minSyncNanos();
        return random.chance(latency.stuckChance())
                ? latency.stuckNanos()
                : least + random.nextLong(latency.maxSyncNanos() - least + 1);
    }
}
