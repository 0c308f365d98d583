package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.state.lease.LeaseOwners;
import dev.lockstep.raft.coordination.state.structure.Right;
import java.util.List;

/**
 * A client with a policy, as the quotas see it.
 *
 * @param id the {@linkplain LeaseOwners#ownerId ID} of its owner name
 * @param writable its rights to change keys and named structures, none of which includes another
 */
public record Tenant(long id, String name, List<Right> writable) {
    /** Creates the tenant of a policy. */
    public static Tenant of(String name, List<Right> rights) {
        List<Right> all =
                rights.stream()
                        .filter(Right::writes)
                        .filter(
                                r ->
                                        r.scope() == Right.Scope.KEYS
                                                || r.scope() == Right.Scope.NAMES)
                        .distinct()
                        .toList();
        List<Right> outermost =
                all.stream()
                        .filter(r -> all.stream().noneMatch(o -> o.includes(r) && !o.equals(r)))
                        .toList();
        return new Tenant(LeaseOwners.ownerId(name), name, outermost);
    }
}
