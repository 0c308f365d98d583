package dev.lockstep.raft.core.divergence;

import dev.lockstep.raft.model.Payload;

/** Why a leader has appended a {@code COMPARE_STATE} entry, as the entry's payload tells. */
public enum ComparisonKind {
    /** At a multiple of {@code compareStateEvery}. State hashers do not run. */
    BY_INDEX(Payload.EMPTY),

    /** After the state has changed. State hashers run within their budget. */
    BY_TIME(Payload.of(1)),

    /** For a replica that has just opened. */
    URGENT(Payload.of(2)),

    /** Like {@link #BY_TIME}, but in parts, while the replicas' schemes differ. */
    IN_PARTS(Payload.of(3)),

    /** Like {@link #URGENT}, without parts. */
    URGENT_WHOLE(Payload.of(4));

    @SuppressWarnings("ImmutableEnumChecker") // a payload is immutable
    private final Payload payload;

    ComparisonKind(Payload payload) {
        this.payload = payload;
    }

    public Payload payload() {
        return payload;
    }

    public static ComparisonKind of(Payload payload) {
        for (ComparisonKind kind : values()) {
            if (kind.payload.equals(payload)) {
                return kind;
            }
        }
        return BY_TIME;
    }

    /** Returns whether state hashers run without waiting for their budget. */
    public boolean isUrgent() {
        return this == URGENT || this == URGENT_WHOLE;
    }

    /** Returns whether state hashers also hash the parts of their states. */
    public boolean hasParts() {
        return this == URGENT || this == IN_PARTS;
    }
}
