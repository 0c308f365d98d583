package dev.lockstep.raft.coordination;

import dev.lockstep.raft.coordination.state.RequiredRights;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.data.Tenant;
import dev.lockstep.raft.coordination.state.lease.LeaseOwners;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.AccessPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rights of a remote client in a coordination group, for {@code Authorizer.byPolicy}. It denies
 * whatever it does not grant. Immutable.
 *
 * <p>A client that may write keys or use structures may also have leases. Only clients with the
 * same owner name can renew or revoke those, bind keys to them, or acquire and release under them,
 * apart from members, clients without a policy, and {@link Builder#revokeLeases}. These leases need
 * feature level 2 on all members.
 *
 * <p>Clients with a policy share the group's quotas. A client is charged for its owner's leases and
 * for what lies under the prefixes that it may write, and can grow only while it then holds at most
 * seven times what stays free.
 */
public final class CoordinationPolicy implements AccessPolicy {
    private static final CoordinationPolicy READ_ONLY = builder("read-only").readAll().build();
    private static final List<Right> FORCED_REVOCATION =
            List.of(Right.REVOCATION, Right.INSPECTION);

    /**
     * The request with which the ShedLock provider reads the log time. It affects no other limiter.
     */
    private static final Payload LOG_TIME_PROBE =
            BucketTable.request(new RateLimit("lockstep/log-time", 1, 1, 1), 1);

    private final Tenant tenant;
    private final boolean readsAll;
    private final List<Right> rights;

    private CoordinationPolicy(Builder builder) {
        tenant = Tenant.of(builder.owner, builder.rights);
        readsAll = builder.readsAll;
        rights = List.copyOf(builder.rights);
    }

    static @Nullable Tenant tenantOf(AccessPolicy policy) {
        return policy instanceof CoordinationPolicy own ? own.tenant : null;
    }

    /** Returns a policy with {@link Builder#readAll} only. It allows no session and no lease. */
    public static CoordinationPolicy readOnly() {
        return READ_ONLY;
    }

    /**
     * Returns a builder without any rights.
     *
     * @param owner the name, of 1 to 200 characters, to which the client's leases belong. It must
     *     be the same on every host
     */
    public static Builder builder(String owner) {
        return new Builder(Wire.checkName(owner));
    }

    @Override
    public @Nullable Payload admit(Payload command) {
        if (RequiredRights.endsLeases(command) && hasAll(FORCED_REVOCATION)) {
            return command; // with an owner, it would skip the leases of others
        }
        if (command.equals(LOG_TIME_PROBE) && mayWrite()) {
            return command;
        }
        List<Right> needed = RequiredRights.ofCommand(command);
        // A transaction without writes needs no right to write, but it still takes a log entry and
        // can raise the group's feature level.
        if (needed == null || !hasAll(needed) || !mayWrite()) {
            return null;
        }
        return needed.contains(Right.OWN_LEASES) ? LeaseOwners.wrap(tenant.id(), command) : command;
    }

    @Override
    public boolean allowsQuery(Payload query) {
        if (RequiredRights.listsLatches(query) && has(Right.INSPECTION)) {
            return true;
        }
        List<Right> needed = RequiredRights.ofQuery(query);
        if (List.of(Right.OWN_LEASES).equals(needed)
                && has(Right.REVOCATION)
                && has(Right.INSPECTION)) {
            return true; // revoking a lock reads the grants of its lease
        }
        return needed != null && hasAll(needed);
    }

    @Override
    public boolean allowsEvents(String topicPrefix) {
        Right needed = RequiredRights.ofTopics(topicPrefix);
        return needed != null && has(needed);
    }

    @Override
    public boolean allowsSessions() {
        return mayWrite();
    }

    @Override
    public @Nullable String missingForCommand(Payload command) {
        return firstMissing(
                RequiredRights.endsLeases(command) && has(Right.REVOCATION)
                        ? FORCED_REVOCATION
                        : RequiredRights.ofCommand(command));
    }

    @Override
    public @Nullable String missingForQuery(Payload query) {
        return firstMissing(RequiredRights.ofQuery(query));
    }

    @Override
    public @Nullable String missingForEvents(String topicPrefix) {
        Right needed = RequiredRights.ofTopics(topicPrefix);
        return needed == null ? null : firstMissing(List.of(needed));
    }

    @Override
    public @Nullable String auditText(Payload command) {
        return has(Right.REVOCATION) ? RequiredRights.describeRevocation(command) : null;
    }

    private @Nullable String firstMissing(@Nullable List<Right> needed) {
        return needed == null
                ? null
                : needed.stream()
                        .filter(right -> !has(right))
                        .findFirst()
                        .map(Right::describe)
                        .orElse(null);
    }

    private boolean mayWrite() {
        return rights.stream().anyMatch(Right::writes);
    }

    private boolean hasAll(List<Right> needed) {
        return needed.stream().allMatch(this::has);
    }

    private boolean has(Right needed) {
        boolean isData = needed.scope() == Right.Scope.KEYS || needed.scope() == Right.Scope.NAMES;
        return (readsAll && isData && !needed.writes())
                || rights.stream().anyMatch(right -> right.includes(needed));
    }

    /** Collects rights, which add up. An empty prefix matches everything. Not thread-safe. */
    public static final class Builder {
        private final String owner;
        private final List<Right> rights = new ArrayList<>();
        private boolean readsAll;

        private Builder(String owner) {
            this.owner = owner;
        }

        /** Allows {@link #readKeys} in every map and {@link #observe} for every name. */
        public Builder readAll() {
            readsAll = true;
            return this;
        }

        /**
         * Allows getting and comparing the keys with a prefix, and listing and watching that prefix
         * or a longer one.
         */
        public Builder readKeys(String map, String keyPrefix) {
            return add(keys(false, map, keyPrefix));
        }

        /** Allows {@link #readKeys}, and putting and deleting the same keys. */
        public Builder writeKeys(String map, String keyPrefix) {
            return add(keys(true, map, keyPrefix)).add(Right.OWN_LEASES);
        }

        /**
         * Allows reading and following the locks, elections, semaphores, latches and atomic longs
         * whose names have a prefix, and listing such latches and atomic longs.
         */
        public Builder observe(String namePrefix) {
            return add(Right.names(false, Objects.requireNonNull(namePrefix, "namePrefix")));
        }

        /** Allows every operation on the structures, other than maps, whose names have a prefix. */
        public Builder use(String namePrefix) {
            return add(Right.names(true, Objects.requireNonNull(namePrefix, "namePrefix")))
                    .add(Right.OWN_LEASES);
        }

        /**
         * Allows inspecting all locks, leases, latches and map names, but not keys, values or
         * atomic longs.
         */
        public Builder inspect() {
            return add(Right.INSPECTION);
        }

        /**
         * Allows revoking any lease, which frees its locks and deletes its keys in every map.
         * {@link Inspector#forceRevokeLease} and {@link Inspector#revokeLock} also need {@link
         * #inspect}.
         */
        public Builder revokeLeases() {
            return add(Right.REVOCATION);
        }

        /** Returns the policy. */
        public CoordinationPolicy build() {
            return new CoordinationPolicy(this);
        }

        private static Right keys(boolean writes, String map, String prefix) {
            return Right.keys(writes, MapFormat.checkName(map), MapFormat.checkPrefix(prefix));
        }

        private Builder add(Right right) {
            rights.add(right);
            return this;
        }
    }
}
