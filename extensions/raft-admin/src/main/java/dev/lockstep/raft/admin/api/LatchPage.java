package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of the countdown latches that are not zero, sorted by name.
 *
 * @param group the group's name
 * @param latches the latches of this page
 * @param next the value of {@code after} for the next page, if there is one
 */
public record LatchPage(String group, List<Latch> latches, @Nullable String next) {
    /**
     * A latch.
     *
     * @param name its name
     * @param count its count
     */
    public record Latch(String name, int count) {}
}
