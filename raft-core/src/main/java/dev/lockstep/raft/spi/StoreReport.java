package dev.lockstep.raft.spi;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Describes the store of a {@link DurableStateMachine} for the host's health checks.
 *
 * @param directory the directory of the data, whose volume and permissions are checked, or {@code
 *     null} if there is none
 * @param corruption the damage that has been found in the current data, or {@code null}. The host
 *     reports {@code STORE_CORRUPT}, and the replica leads only if no other can
 */
public record StoreReport(@Nullable Path directory, @Nullable String corruption) {
    /** Reports nothing. */
    public static final StoreReport NONE = new StoreReport(null, null);
}
