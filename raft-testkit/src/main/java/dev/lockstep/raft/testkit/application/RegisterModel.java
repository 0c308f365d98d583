package dev.lockstep.raft.testkit.application;

import dev.lockstep.raft.testkit.check.Model;
import org.jspecify.annotations.Nullable;

/** Models named registers that each hold a number, initially 0. */
public final class RegisterModel implements Model<Long, RegisterModel.Call, RegisterModel.Answer> {
    /** Represents an operation on one register. */
    public sealed interface Call {
        String key();
    }

    /** Reads the number. */
    public record Get(String key) implements Call {}

    /** Replaces the number. */
    public record Set(String key, long value) implements Call {}

    /** Replaces the number if it is the expected one. */
    public record CompareAndSet(String key, long expected, long value) implements Call {}

    /**
     * Holds an operation's result.
     *
     * @param value the value read, or the value before a compare-and-set; ignored for a set
     * @param applied whether a compare-and-set succeeded; true for other operations
     */
    public record Answer(long value, boolean applied) {}

    /** Creates the model, which is stateless. */
    public RegisterModel() {}

    @Override
    public Long initial() {
        return 0L;
    }

    @Override
    public @Nullable Long step(Long state, Call call, @Nullable Answer answer) {
        if (call instanceof Get) {
            return answer == null || answer.value() == state ? state : null;
        }
        if (call instanceof Set set) {
            return set.value();
        }
        CompareAndSet swap = (CompareAndSet) call;
        boolean applies = swap.expected() == state;
        boolean possible = answer == null || answer.applied() == applies && answer.value() == state;
        if (!possible) {
            return null;
        }
        return applies ? (Long) swap.value() : state;
    }

    @Override
    public Object partition(Call call) {
        return call.key();
    }

    @Override
    public boolean readOnly(Call call) {
        return call instanceof Get;
    }
}
