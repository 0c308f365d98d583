package dev.lockstep.raft.coordination.map;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An atomic compare-and-set on several keys of one map. Immutable.
 *
 * <p>A branch writes each key at most once, and its order does not matter: a deletion by prefix
 * spares the keys that the branch writes.
 *
 * @param conditions the tests of keys and locks, all evaluated before any write
 * @param onSuccess the writes if all conditions hold
 * @param onFailure the writes otherwise
 */
public record Transaction(List<Compare> conditions, List<Write> onSuccess, List<Write> onFailure) {
    /** Copies the lists, and refuses a branch that writes a key twice. */
    public Transaction {
        conditions = List.copyOf(conditions);
        onSuccess = checked(List.copyOf(onSuccess));
        onFailure = checked(List.copyOf(onFailure));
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
        return new Transaction(conditions, plus(onSuccess, writes), onFailure);
    }

    /** Returns a copy that also makes these writes if a condition does not hold. */
    public Transaction otherwise(Write... writes) {
        return new Transaction(conditions, onSuccess, plus(onFailure, writes));
    }

    private static List<Write> plus(List<Write> earlier, Write[] writes) {
        return Stream.concat(earlier.stream(), Stream.of(writes)).toList();
    }

    private static List<Write> checked(List<Write> branch) {
        Set<String> keys = new HashSet<>();
        for (Write write : branch) {
            if (!(write instanceof Write.DeletePrefix) && !keys.add(write.key())) {
                throw new IllegalArgumentException(
                        "a transaction can write a key only once per branch, but repeats "
                                + write.key());
            }
        }
        return branch;
    }

    /**
     * The outcome of a transaction.
     *
     * @param succeeded whether all conditions held
     * @param revision the revision at which the conditions were tested and the writes made
     */
    public record Result(boolean succeeded, long revision) {}
}
