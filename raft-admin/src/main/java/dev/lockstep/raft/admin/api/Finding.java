package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one check on some nodes.
 *
 * @param check one of {@link Diagnosis#CHECKS}
 * @param status {@link #OK}, {@link #WARNING} or {@link #NOT_CHECKED}
 * @param nodes the nodes concerned; empty if the finding is about the whole cluster
 * @param message what was found, or why the check could not be made
 * @param remedy what to do about a warning
 */
public record Finding(
        String check, String status, List<String> nodes, String message, @Nullable String remedy) {
    /** The check passed. */
    public static final String OK = "OK";

    /** The check found a risk. */
    public static final String WARNING = "WARNING";

    /** The facts for the check are missing. */
    public static final String NOT_CHECKED = "NOT_CHECKED";
}
