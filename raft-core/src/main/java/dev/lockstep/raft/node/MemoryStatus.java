package dev.lockstep.raft.node;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * An immutable view of a host's {@link MemoryBudget}.
 *
 * @param limitBytes the size of the budget
 * @param bytesByUse the memory that is charged for each use
 * @param quotas the ten fullest quotas on replicated state, fullest first; that state is outside
 *     the budget
 */
public record MemoryStatus(
        long limitBytes, Map<MemoryUse, Long> bytesByUse, List<QuotaStatus> quotas) {
    public MemoryStatus {
        Map<MemoryUse, Long> all = new EnumMap<>(MemoryUse.class);
        for (MemoryUse use : MemoryUse.values()) {
            all.put(use, bytesByUse.getOrDefault(use, 0L));
        }
        bytesByUse = Collections.unmodifiableMap(all);
        quotas = List.copyOf(quotas);
    }

    static MemoryStatus of(MemoryBudget budget, List<QuotaStatus> quotas) {
        Map<MemoryUse, Long> used = new EnumMap<>(MemoryUse.class);
        for (MemoryUse use : MemoryUse.values()) {
            used.put(use, budget.usedBytes(use));
        }
        return new MemoryStatus(budget.limitBytes(), used, quotas);
    }

    /** Returns the total of all uses, which can briefly exceed the limit. */
    public long usedBytes() {
        return bytesByUse.values().stream().mapToLong(Long::longValue).sum();
    }
}
