package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.model.Payload;

/** Why a leader has appended a {@code COMPARE_STATE} entry, as the entry's payload tells. */
public enum ComparisonKind {
    /** At a multiple of {@code compareStateEvery}. State hashers do not run. */
    BY_INDEX(Payload.EMPTY),

    /** After the state has changed. State hashers run within their budget. */
    BY_TIME(Payload.of(1)),

    /** For a replica that has just opened. Versions before 0.5 take it for {@link #BY_TIME}. */
    URGENT(Payload.of(2));

    @SuppressWarnings("ImmutableEnumChecker") // a payload is immutable
    private final Payload payload;

    ComparisonKind(Payload payload) {
        this.payload = payload;
    }

    public Payload payload() {
        return payload;
    }

    public static ComparisonKind of(Payload payload) {
        return payload.size() == 0 ? BY_INDEX : payload.equals(URGENT.payload) ? URGENT : BY_TIME;
    }
}
