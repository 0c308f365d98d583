package dev.lockstep.raft.testkit.check;

import org.jspecify.annotations.Nullable;

/**
 * Models a counter that starts at 0. An operation adds a number (0 to read) and returns the new
 * total.
 */
public final class CounterModel implements Model<Long, Long, Long> {
    /** Creates the model, which is stateless. */
    public CounterModel() {}

    @Override
    public Long initial() {
        return 0L;
    }

    @Override
    public @Nullable Long step(Long state, Long addend, @Nullable Long sum) {
        long after = state + addend;
        return sum == null || sum == after ? (Long) after : null;
    }

    @Override
    public boolean readOnly(Long addend) {
        return addend == 0;
    }
}
