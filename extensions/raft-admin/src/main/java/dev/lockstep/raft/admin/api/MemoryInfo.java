package dev.lockstep.raft.admin.api;

import java.util.List;
import java.util.Map;

/**
 * A node's memory budget.
 *
 * @param limitBytes the size of the budget
 * @param usedBytes the total of all uses
 * @param bytesByUse the bytes of each use, such as {@code requests} or {@code cache}
 * @param quotas the ten fullest quotas on replicated state, fullest first
 */
public record MemoryInfo(
        long limitBytes, long usedBytes, Map<String, Long> bytesByUse, List<QuotaInfo> quotas) {}
