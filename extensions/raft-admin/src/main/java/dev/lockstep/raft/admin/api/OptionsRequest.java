package dev.lockstep.raft.admin.api;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Changes options of one node until it restarts. The response is an {@link OptionsInfo}.
 *
 * @param set the new values by configuration key, or by {@code groups.NAME.KEY} for one group
 * @param reset the keys that return to their configured values
 * @param dryRun whether only to check the change and return the options that it would give
 */
public record OptionsRequest(
        @Nullable Map<String, String> set, @Nullable List<String> reset, boolean dryRun) {
    /** The route that accepts this record. */
    public static final String PATH = "/v1/options/change";
}
