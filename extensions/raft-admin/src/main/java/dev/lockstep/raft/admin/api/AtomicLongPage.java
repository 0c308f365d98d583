package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of the atomic longs that are not zero, sorted by name.
 *
 * @param group the group's name
 * @param atomicLongs the atomic longs of this page
 * @param next the value of {@code after} for the next page, if there is one
 */
public record AtomicLongPage(String group, List<Entry> atomicLongs, @Nullable String next) {
    /**
     * An atomic long.
     *
     * @param name its name
     * @param value its value, in decimal
     */
    public record Entry(String name, String value) {}
}
