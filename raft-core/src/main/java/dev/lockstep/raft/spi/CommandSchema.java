package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/**
 * Describes the commands that a release of a state machine can decode. Hosts advertise their
 * descriptions to each other, and refuse a command until every member of its group can decode it.
 * Implementations must be thread-safe.
 */
public interface CommandSchema {
    /**
     * Returns the description, which is not empty. Keep it to a few kilobytes, and equal in all
     * processes that decode the same commands: commands are only checked while members differ.
     */
    String description();

    /**
     * Creates the check for a member's description.
     *
     * @return the check, or {@code null} if the description has an unknown format. That member then
     *     holds nothing back, as it does if this method throws
     */
    @Nullable Check checkFor(String description);

    /**
     * Returns whether a description seems to be that of another release of the same state machine.
     * A host with hundreds of groups of one schema does not list them, so this method selects among
     * that host's schemas. The default is true.
     */
    default boolean isRelated(String description) {
        return true;
    }

    /**
     * Returns a hash of the code that {@link #decode} runs, or 0 (the default) if the description
     * alone tells which commands it accepts. While a member with a hash differs from the proposing
     * host in that hash or in its description, it decodes each command before the command enters
     * the log.
     */
    default long codeHash() {
        return 0;
    }

    /**
     * Decodes a command as {@code apply} would, and throws if that fails. It must be fast and must
     * not block. Implement it together with {@link #codeHash}.
     */
    default void decode(Payload command) {}

    /** Predicts whether a member can decode a command. It must be fast and must not block. */
    @FunctionalInterface
    interface Check {
        /**
         * Returns the part that the member cannot decode, such as {@code the type "Move"}, or
         * {@code null} if there is none. An exception refuses the command.
         */
        @Nullable String unsupportedPart(Payload command);
    }
}
