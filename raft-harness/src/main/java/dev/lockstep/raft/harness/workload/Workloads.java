package dev.lockstep.raft.harness.workload;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Provides the built-in workloads, and specifies the functions that a {@link Client} needs for
 * each.
 */
public final class Workloads {
    private Workloads() {}

    /**
     * Returns compare-and-set registers. {@code write value} may return anything, {@code cas
     * expected value} returns {@code true} or {@code false}, and {@code read} returns the value,
     * initially empty.
     */
    public static Workload register() {
        return new StandardWorkload.Register();
    }

    /**
     * Returns counters that start at 0. {@code increment amount} and {@code read} return the
     * resulting total.
     */
    public static Workload counter() {
        return new StandardWorkload.Counter();
    }

    /**
     * Returns sets of numbers from 1 to {@value Workload#WRITES_PER_KEY}. {@code add element} may
     * return anything, and {@code read} returns the elements in ascending order, separated by
     * spaces.
     */
    public static Workload set() {
        return new StandardWorkload.GrowOnlySet();
    }

    /**
     * Returns strings that start empty. {@code append text} returns the new length, and {@code
     * read} the string.
     */
    public static Workload append() {
        return new StandardWorkload.Append();
    }

    /**
     * Returns banks whose accounts are numbered from 0. {@code transfer from to amount} returns the
     * new balance of {@code from}, or {@code declined} if that would be negative. {@code read}
     * returns all balances, separated by spaces; {@link Workload#initial} has the opening balances.
     */
    public static Workload bank() {
        return new BankWorkload();
    }

    /** Returns the built-in workloads that need no transactions: all except {@link #bank}. */
    public static List<Workload> all() {
        return List.of(register(), counter(), set(), append());
    }

    /**
     * Returns the workloads in a comma-separated list of names, where {@code all} stands for {@link
     * #all}.
     *
     * @throws IllegalArgumentException if a name is unknown
     */
    public static List<Workload> named(String names) {
        List<String> wanted = Arrays.stream(names.split(",", -1)).map(String::strip).toList();
        List<Workload> builtIn = Stream.concat(all().stream(), Stream.of(bank())).toList();
        List<String> known = builtIn.stream().map(Workload::name).toList();
        for (String name : wanted) {
            if (!name.equals("all") && !known.contains(name)) {
                throw new IllegalArgumentException(
                        "unknown workload '"
                                + name
                                + "'; use "
                                + String.join(", ", known)
                                + " or all");
            }
        }
        List<String> implied =
                wanted.contains("all") ? all().stream().map(Workload::name).toList() : List.of();
        return builtIn.stream()
                .filter(
                        workload ->
                                implied.contains(workload.name())
                                        || wanted.contains(workload.name()))
                .toList();
    }
}
