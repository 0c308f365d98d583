package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of the maps that have keys, sorted by name.
 *
 * @param group the group's name
 * @param maps the maps of this page
 * @param next the value of {@code after} for the next page, if there is one
 */
public record MapPage(String group, List<Summary> maps, @Nullable String next) {
    /**
     * A map.
     *
     * @param name its name
     * @param keys its number of keys
     */
    public record Summary(String name, int keys) {}
}
