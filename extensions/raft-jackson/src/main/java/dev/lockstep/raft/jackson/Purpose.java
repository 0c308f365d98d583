package dev.lockstep.raft.jackson;

import dev.lockstep.raft.runtime.request.UntrustedInput;

/** The use of an encoded value, which decides how strictly it is checked. */
enum Purpose {
    /**
     * A command, query, row or event. Null is refused, so that it cannot make {@code apply} throw.
     */
    REQUEST,

    /**
     * A result, or an event of {@link JsonCodecs#ofEvents}. Null is allowed, because a failure to
     * encode it would halt the replica.
     */
    RESULT,

    /** The state. Null is allowed, and collections keep their {@link Order}. */
    STATE;

    /** Returns whether the limits against hostile requests apply to what this thread decodes. */
    boolean isLimited() {
        return this == REQUEST && UntrustedInput.isCurrent();
    }
}
