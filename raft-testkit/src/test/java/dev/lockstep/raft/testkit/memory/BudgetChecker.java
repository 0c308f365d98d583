package dev.lockstep.raft.testkit.memory;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.testkit.engine.SimulationError;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Checks a host's charges against its budget, and against the payloads that it really holds. */
final class BudgetChecker {
    private static final List<MemoryUse> USES = List.of(MemoryUse.values());

    /** These uses keep data for later, so they need not be empty on an idle host. */
    private static final List<MemoryUse> CACHES = List.of(MemoryUse.CACHE, MemoryUse.EVENTS);

    /** The limit, and the one charge per use by which {@link MemoryBudget} may exceed it. */
    private final long allowedBytes;

    private long peakChargedBytes;
    private long peakHeldBytes;

    BudgetChecker(MemoryPlan plan) {
        allowedBytes = plan.budgetBytes() + (long) USES.size() * plan.largestItemBytes();
    }

    void checkCharges(MemoryNode node) {
        long charged = node.host().memory().usedBytes();
        peakChargedBytes = Math.max(peakChargedBytes, charged);
        if (charged > allowedBytes) {
            throw violation(node, "charged " + charged + " bytes, more than " + allowedBytes);
        }
    }

    void checkPayloads(MemoryNode node) {
        long held = new ReachablePayloads(node.host()).bytes();
        peakHeldBytes = Math.max(peakHeldBytes, held);
        if (held > allowedBytes) {
            throw violation(
                    node, "holds " + held + " bytes of payloads, more than " + allowedBytes);
        }
    }

    static boolean holdsOnlyCaches(MemoryNode node) {
        return USES.stream()
                .allMatch(use -> CACHES.contains(use) || node.host().memory().usedBytes(use) == 0);
    }

    long peakChargedBytes() {
        return peakChargedBytes;
    }

    long peakHeldBytes() {
        return peakHeldBytes;
    }

    static SimulationError violation(MemoryNode node, String what) {
        Map<MemoryUse, Long> charges = new EnumMap<>(MemoryUse.class);
        USES.forEach(use -> charges.put(use, node.host().memory().usedBytes(use)));
        return new SimulationError(
                "%s %s; charges: %s; payloads: %s"
                        .formatted(node.id(), what, charges, new ReachablePayloads(node.host())));
    }
}
