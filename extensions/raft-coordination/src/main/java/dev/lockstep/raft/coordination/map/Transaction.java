package dev.lockstep.raft.coordination.map;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * An atomic compare-and-set on several keys of one map. Immutable.
 *
 * <p>A branch writes each key at most once, and its order does not matter: a deletion by prefix
 * spares the keys that the branch writes.
 *
 * @param conditions the tests of keys, all evaluated before any write
 * @param onSuccess the plain writes if all conditions hold
 * @param onFailure the plain writes otherwise
 * @param locks the tests of locks, which must hold too
 * @param alsoOnSuccess the puts with a TTL and the deletions by prefix if all conditions hold
 * @param alsoOnFailure the puts with a TTL and the deletions by prefix otherwise
 */
public record Transaction(
        List<Compare> conditions,
        List<Write> onSuccess,
        List<Write> onFailure,
        List<Condition.Held> locks,
        List<Mutation> alsoOnSuccess,
        List<Mutation> alsoOnFailure) {
    private static final Transaction EMPTY = new Transaction(List.of(), List.of(), List.of());

    /** Copies the lists, and refuses a branch that writes a key twice. */
    public Transaction {
        conditions = List.copyOf(conditions);
        onSuccess = List.copyOf(onSuccess);
        onFailure = List.copyOf(onFailure);
        locks = List.copyOf(locks);
        alsoOnSuccess = List.copyOf(alsoOnSuccess);
        alsoOnFailure = List.copyOf(alsoOnFailure);
        checkBranch(onSuccess, alsoOnSuccess);
        checkBranch(onFailure, alsoOnFailure);
    }

    /** Creates a transaction that tests and writes only single keys, without a TTL. */
    public Transaction(List<Compare> conditions, List<Write> onSuccess, List<Write> onFailure) {
        this(conditions, onSuccess, onFailure, List.of(), List.of(), List.of());
    }

    /** Returns a transaction without conditions. */
    public static Transaction of(Write... writes) {
        return new Transaction(List.of(), List.of(writes), List.of());
    }

    /** Returns a transaction without conditions that makes changes of any kind. */
    public static Transaction of(Mutation... changes) {
        return EMPTY.then(changes);
    }

    /** Returns a transaction with conditions and no writes yet. */
    public static Transaction when(Compare... conditions) {
        return new Transaction(List.of(conditions), List.of(), List.of());
    }

    /** Returns a transaction with conditions of any kind and no writes yet. */
    public static Transaction when(Condition... conditions) {
        List<Compare> keys = new ArrayList<>();
        List<Condition.Held> locks = new ArrayList<>();
        for (Condition condition : conditions) {
            if (condition instanceof Compare compare) {
                keys.add(compare);
            } else {
                locks.add((Condition.Held) condition);
            }
        }
        return new Transaction(keys, List.of(), List.of(), locks, List.of(), List.of());
    }

    /** Returns a copy that also makes these writes if all conditions hold. */
    public Transaction then(Write... writes) {
        return then((Mutation[]) writes);
    }

    /** Returns a copy that also makes these changes of any kind if all conditions hold. */
    public Transaction then(Mutation... changes) {
        return new Transaction(
                conditions,
                plusWrites(onSuccess, changes),
                onFailure,
                locks,
                plusOthers(alsoOnSuccess, changes),
                alsoOnFailure);
    }

    /** Returns a copy that also makes these writes if a condition does not hold. */
    public Transaction otherwise(Write... writes) {
        return otherwise((Mutation[]) writes);
    }

    /** Returns a copy that also makes these changes of any kind if a condition does not hold. */
    public Transaction otherwise(Mutation... changes) {
        return new Transaction(
                conditions,
                onSuccess,
                plusWrites(onFailure, changes),
                locks,
                alsoOnSuccess,
                plusOthers(alsoOnFailure, changes));
    }

    /**
     * Returns all changes of one branch, as an unmodifiable list.
     *
     * @param succeeded whether to return the branch for conditions that hold
     */
    public List<? extends Mutation> mutations(boolean succeeded) {
        List<Write> writes = succeeded ? onSuccess : onFailure;
        List<Mutation> others = succeeded ? alsoOnSuccess : alsoOnFailure;
        if (others.isEmpty()) {
            return writes;
        }
        List<Mutation> all = new ArrayList<>(writes);
        all.addAll(others);
        return List.copyOf(all);
    }

    private static List<Write> plusWrites(List<Write> earlier, Mutation[] changes) {
        List<Write> all = new ArrayList<>(earlier);
        for (Mutation change : changes) {
            if (change instanceof Write write) {
                all.add(write);
            }
        }
        return all;
    }

    private static List<Mutation> plusOthers(List<Mutation> earlier, Mutation[] changes) {
        List<Mutation> all = new ArrayList<>(earlier);
        for (Mutation change : changes) {
            if (!(change instanceof Write)) {
                all.add(change);
            }
        }
        return all;
    }

    private static void checkBranch(List<Write> writes, List<Mutation> others) {
        Set<String> keys = new HashSet<>();
        for (Write write : writes) {
            addOnce(keys, write.key());
        }
        for (Mutation other : others) {
            if (other instanceof Write) {
                throw new IllegalArgumentException(
                        "a plain write belongs in onSuccess or onFailure");
            }
            if (other instanceof Mutation.ExpiringPut expiring) {
                addOnce(keys, expiring.put().key());
            }
        }
    }

    private static void addOnce(Set<String> keys, String key) {
        if (!keys.add(key)) {
            throw new IllegalArgumentException(
                    "a transaction can write a key only once per branch, but repeats " + key);
        }
    }

    /**
     * The outcome of a transaction.
     *
     * @param succeeded whether all conditions held
     * @param revision the revision at which the conditions were tested and the writes made
     */
    public record Result(boolean succeeded, long revision) {}
}
