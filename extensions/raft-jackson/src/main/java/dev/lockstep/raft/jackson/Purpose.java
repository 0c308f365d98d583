package dev.lockstep.raft.jackson;

import dev.lockstep.raft.runtime.request.UntrustedInput;

/** The use of an encoded value, which decides how strictly it is checked. */
enum Purpose {
    /**
     * A command, query, row or event. Null is refused, so that it cannot make {@code apply} throw.
     */
    REQUEST,

    /**
     * A result. Null is allowed, because a failure to encode it would halt the replica. Zeros are
     * written, so that a reader of another release can tell them from components that are missing.
     */
    RESULT,

    /** An event of {@link JsonCodecs#ofEvents}: like a result, with the bytes of a request. */
    EVENT,

    /** The state. Null is allowed, and collections keep their {@link Order}. */
    STATE;

    /** Returns whether no replica computes its state from such a value. */
    boolean isOutput() {
        return this == RESULT || this == EVENT;
    }

    /** Returns whether the limits against hostile requests apply to what this thread decodes. */
    boolean isLimited() {
        return this == REQUEST && UntrustedInput.isCurrent();
    }
}
