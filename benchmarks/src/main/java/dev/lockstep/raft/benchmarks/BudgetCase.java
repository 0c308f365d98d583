package dev.lockstep.raft.benchmarks;

import java.util.List;

/** Stores that share one memory budget, and the size of all their rows. */
record BudgetCase(String name, int stores, int stateMib, int budgetMib) {
    static final int VALUE_BYTES = 256;
    static final List<BudgetCase> ALL =
            List.of(
                    new BudgetCase("10x", 1, 320, 32),
                    new BudgetCase("100x", 1, 800, 8),
                    new BudgetCase("100-stores", 100, 320, 64));

    static BudgetCase named(String name) {
        return ALL.stream()
                .filter(each -> each.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown case '" + name + "'"));
    }

    long rowsPerStore() {
        return ((long) stateMib << 20) / VALUE_BYTES / stores;
    }
}
