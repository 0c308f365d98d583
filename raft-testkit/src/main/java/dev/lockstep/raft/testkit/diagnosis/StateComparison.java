package dev.lockstep.raft.testkit.diagnosis;

import dev.lockstep.raft.spi.StateMachine;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Selects what is compared in addition to results and state hashes.
 *
 * @param view extracts a value that all replicas must agree on, or null
 * @param snapshots whether two instances that apply the same log must write the same bytes, in any
 *     order
 */
public record StateComparison(@Nullable Function<StateMachine, ?> view, boolean snapshots) {
    public static final StateComparison NONE = new StateComparison(null, false);
}
