package dev.lockstep.raft.coordination.map;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * An atomic compare-and-set on several keys of one map. Immutable.
 *
 * @param conditions the tests, all evaluated before any write
 * @param onSuccess the writes if all conditions hold, at most one per key
 * @param onFailure the writes otherwise, at most one per key
 */
public record Transaction(List<Compare> conditions, List<Write> onSuccess, List<Write> onFailure) {
    /** Copies the lists, and rejects a branch that writes a key twice. */
    public Transaction {
        conditions = List.copyOf(conditions);
        onSuccess = distinct(onSuccess);
        onFailure = distinct(onFailure);
    }

    /** Returns a transaction without conditions. */
    public static Transaction of(Write... writes) {
        return new Transaction(List.of(), List.of(writes), List.of());
    }

    /** Returns a transaction with conditions and no writes yet. */
    public static Transaction when(Compare... conditions) {
        return new Transaction(List.of(conditions), List.of(), List.of());
    }

    /** Returns a copy that also makes these writes if all conditions hold. */
    public Transaction then(Write... writes) {
        return new Transaction(conditions, concat(onSuccess, writes), onFailure);
    }

    /** Returns a copy that also makes these writes if a condition does not hold. */
    public Transaction otherwise(Write... writes) {
        return new Transaction(conditions, onSuccess, concat(onFailure, writes));
    }

    private static List<Write> concat(List<Write> first, Write[] second) {
        List<Write> all = new ArrayList<>(first);
        Collections.addAll(all, second);
        return all;
    }

    private static List<Write> distinct(List<Write> writes) {
        Set<String> keys = new HashSet<>();
        for (Write write : writes) {
            if (!keys.add(write.key())) {
                throw new IllegalArgumentException(
                        "a transaction can write a key only once per branch, but repeats "
                                + write.key());
            }
        }
        return List.copyOf(writes);
    }

    /**
     * The outcome of a transaction.
     *
     * @param succeeded whether all conditions held
     * @param revision the revision at which the conditions were tested and the writes made
     */
    public record Result(boolean succeeded, long revision) {}
}
