package dev.lockstep.raft.jackson;

/** The use of an encoded value, which decides how strictly it is checked. */
enum Purpose {
    /** A command or query. Null is refused, so that it cannot make {@code apply} throw. */
    REQUEST,

    /** A result. Null is allowed, because a failure to encode it would halt the replica. */
    RESULT,

    /** The state. Null is allowed, and collections keep their {@link Order}. */
    STATE
}
