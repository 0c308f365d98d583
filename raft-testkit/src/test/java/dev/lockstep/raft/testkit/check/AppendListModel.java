package dev.lockstep.raft.testkit.check;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Models an initially empty list. An operation appends a number or reads, and returns the whole
 * list. Unlike in a register, lost, duplicated and reordered writes remain visible.
 */
public final class AppendListModel implements Model<List<Long>, AppendListModel.Call, List<Long>> {
    /**
     * Appends to or reads the list.
     *
     * @param value the number to append, or {@code null} to read
     */
    public record Call(@Nullable Long value) {}

    /** Creates the model, which is stateless. */
    public AppendListModel() {}

    @Override
    public List<Long> initial() {
        return List.of();
    }

    @Override
    public @Nullable List<Long> step(List<Long> state, Call call, @Nullable List<Long> answer) {
        List<Long> after = state;
        Long value = call.value();
        if (value != null) {
            after = new ArrayList<>(state);
            after.add(value);
        }
        return answer == null || answer.equals(after) ? after : null;
    }

    @Override
    public boolean readOnly(Call call) {
        return call.value() == null;
    }
}
