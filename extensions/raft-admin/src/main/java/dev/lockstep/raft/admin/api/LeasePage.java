package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of leases, sorted by ID.
 *
 * @param group the group's name
 * @param leases the leases of this page
 * @param next the value of {@code after} for the next page, if there is one
 */
public record LeasePage(String group, List<Lease> leases, @Nullable String next) {
    /**
     * A lease.
     *
     * @param id its ID, in decimal
     * @param client its client's name, or an empty string
     * @param ttlMillis how long it lasts after a keep-alive
     * @param revoked whether it can no longer be renewed
     * @param holding the number of locks, permits and leaderships that it holds
     * @param waiting the number that it waits for
     */
    public record Lease(
            String id, String client, long ttlMillis, boolean revoked, int holding, int waiting) {}
}
