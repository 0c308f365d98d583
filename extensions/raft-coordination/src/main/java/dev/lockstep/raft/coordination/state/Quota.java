package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Structure;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the commands that would grow a pool beyond its limit. Thread-safe.
 *
 * <p>The replicated quota decides when a command is applied. It is set only while a pool is nearly
 * full. Without one, each host compares the proposals that it receives with its own replica, which
 * is approximate and needs no agreement.
 */
public final class Quota {
    static final int ID = 6;
    private static final int SET = 1;

    /** The quota is this fraction of the smallest memory budget. */
    private static final int BUDGET_DIVISOR = 4;

    private final Collection<Structure> structures;

    /** The replicated quota, or 0 for none. */
    private volatile long bytes;

    private volatile long localBytes = Long.MAX_VALUE / 2;

    /** The growth of recent proposals that passed the local check and may not be applied yet. */
    private final AtomicLong pendingBytes = new AtomicLong();

    /** Each pool's free bytes at its latest refusal. Only reports use them. */
    private final Map<QuotaPool, Long> freeAtRefusal = new ConcurrentHashMap<>();

    Quota(Collection<Structure> structures) {
        this.structures = structures;
    }

    /** Encodes a command that sets the quota, or removes it if it is 0. */
    public static Payload set(long bytes) {
        return Wire.request(ID, SET, out -> out.writeLong(bytes));
    }

    Structure.Operation decode(DataInputStream in) throws IOException {
        if (in.readByte() != SET) {
            throw new IllegalArgumentException("unknown quota command");
        }
        long next = in.readLong();
        if (next < 0) {
            throw new IllegalArgumentException("a quota must not be negative: " + next);
        }
        return context -> {
            bytes = next;
            return Payload.EMPTY;
        };
    }

    /** Returns the replicated quota, or 0 if there is none. */
    public long bytes() {
        return bytes;
    }

    void restore(long saved) {
        bytes = saved;
    }

    /** Returns the quota that proposals are checked against, replicated or local. */
    public long effectiveBytes() {
        long replicated = bytes;
        return replicated != 0 ? replicated : localBytes;
    }

    /** Returns the size and limit of each pool, by its name in lower case. */
    public Map<String, QuotaUse> uses() {
        Map<String, QuotaUse> uses = new LinkedHashMap<>();
        for (QuotaPool pool : QuotaPool.values()) {
            long used = usedBytes(pool);
            long limit = pool.limitBytes(effectiveBytes());
            // A pool rarely fills to its last byte, so a refusal counts until the pool changes.
            // With over 1% free, the write was merely too large.
            long free = limit - used;
            boolean refusing =
                    free <= 0
                            || (free <= limit / 100
                                    && free == freeAtRefusal.getOrDefault(pool, 0L));
            uses.put(pool.name().toLowerCase(Locale.ROOT), new QuotaUse(used, limit, refusing));
        }
        return Collections.unmodifiableMap(uses);
    }

    public long usedBytes(QuotaPool pool) {
        long used = 0;
        for (Structure structure : structures) {
            used += structure.pool() == pool ? structure.heapBytes() : 0;
        }
        return used;
    }

    /**
     * Derives the local limit from a memory budget. Called periodically, which also forgets the
     * proposals that never reached the log.
     */
    public void limitLocally(long budgetBytes) {
        localBytes = budgetBytes / BUDGET_DIVISOR;
        pendingBytes.set(0);
    }

    /** Returns the quota that the leader should set, or 0 for none. */
    public long wantedBytes(MemberCapabilities members) {
        long current = bytes;
        long derived = members.allowedQuota(current, members.memoryBytes() / BUDGET_DIVISOR);
        // Set at three quarters of a limit, and removed below one quarter.
        int quarters = current == 0 ? 3 : 1;
        for (QuotaPool pool : QuotaPool.values()) {
            if (usedBytes(pool) >= pool.limitBytes(derived) / 4 * quarters) {
                return derived;
            }
        }
        return 0;
    }

    /** Throws {@link NotDone} if there is no replicated quota and the proposal does not fit. */
    void checkProposal(QuotaPool pool, Structure.Operation operation) {
        long growth = bytes == 0 ? operation.growthBytes() : 0;
        if (growth <= 0) {
            return;
        }
        long local = localBytes;
        // Pending growth is overestimated, so it counts only in a burst of more than the quota.
        long used = usedBytes(pool) + Math.max(0, pendingBytes.get() - local);
        if (growth > pool.limitBytes(local) - used) {
            freeAtRefusal.put(pool, pool.limitBytes(local) - usedBytes(pool));
            throw new NotDone(NotDone.Reason.REFUSED, explain(pool, used, growth, local));
        }
        pendingBytes.addAndGet(growth);
    }

    /** Describes a refusal that does not enter the log, and may differ between versions. */
    String explain(QuotaPool pool, long usedBytes, long growthBytes, long quotaBytes) {
        return QuotaPool.forCaller(pool.refusal(usedBytes, growthBytes, quotaBytes))
                + (pool == QuotaPool.DATA ? ". " + describeData() : "");
    }

    /** Returns a sentence that names what fills the pool for data, largest first. */
    private String describeData() {
        return structures.stream()
                .filter(each -> each.pool() == QuotaPool.DATA)
                .map(each -> Map.entry(kindOf(each), each.heapBytes()))
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .map(each -> each.getValue() + " bytes of " + each.getKey())
                .collect(Collectors.joining(", ", "It holds ", ""));
    }

    private static String kindOf(Structure data) {
        if (data instanceof LatchTable) {
            return "latches";
        }
        return data instanceof CounterTable ? "atomic longs" : "maps";
    }

    /** Returns why a committed command must not run, or null. Deterministic. */
    @Nullable String refusal(QuotaPool pool, Structure.Operation operation) {
        long growth = bytes == 0 ? 0 : operation.growthBytes();
        if (growth <= 0) {
            return null;
        }
        long used = usedBytes(pool);
        if (growth > pool.limitBytes(bytes) - used) {
            freeAtRefusal.put(pool, pool.limitBytes(bytes) - used);
            return pool.refusal(used, growth, bytes);
        }
        return null;
    }
}
