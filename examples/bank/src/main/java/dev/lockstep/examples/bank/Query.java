package dev.lockstep.examples.bank;

/** A read of a shard. */
sealed interface Query {
    record GetAccount(String name) implements Query {}

    record GetStatus(Payment payment) implements Query {}

    /** Lists a page of the unfinished payments whose keys sort after the given one. */
    record ListUnfinished(Payment.Kind kind, String afterKey) implements Query {}
}
