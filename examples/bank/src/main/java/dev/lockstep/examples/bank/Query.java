package dev.lockstep.examples.bank;

import dev.lockstep.raft.node.TypedQuery;

/** A read of a shard. */
sealed interface Query {
    record GetAccount(String name) implements Query {}

    record GetStatus(Payment payment) implements Query, TypedQuery<Result.Status> {}

    /** Lists a page of the unfinished payments whose keys sort after the given one. */
    record ListUnfinished(Payment.Kind kind, String afterKey)
            implements Query, TypedQuery<Result.Page> {}
}
