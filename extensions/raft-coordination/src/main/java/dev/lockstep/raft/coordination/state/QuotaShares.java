package dev.lockstep.raft.coordination.state;

import dev.lockstep.raft.coordination.state.data.PrefixAccounts;
import dev.lockstep.raft.coordination.state.data.Tenant;
import dev.lockstep.raft.coordination.state.lease.LeaseOwners;
import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.AccessPolicy;
import dev.lockstep.raft.spi.FairShare;
import dev.lockstep.raft.spi.ResourceUse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Divides each quota among the clients that have a policy, by {@link FairShare#STORED}.
 * Thread-safe.
 *
 * <p>The host that receives a command decides, before the command enters the log. Replicas of every
 * version therefore apply the same commands alike. What a client holds follows from the replicated
 * state, so every host finds the same amount, also after a restart.
 */
public final class QuotaShares {
    /** Above this number, the names and accounts of clients that hold little are forgotten. */
    private static final int MAX_REMEMBERED = 1000;

    private static final Duration RETRY_AFTER = Duration.ofMillis(10);

    private final Quota quota;
    private final LeaseOwners leaseOwners;
    private final PrefixAccounts prefixes;

    /** The log has only the IDs of owners. */
    private final Map<Long, String> names = new ConcurrentHashMap<>();

    /** The growth that was admitted and is not applied yet. Guarded by {@code this}. */
    private final Map<Share, Long> reserved = new HashMap<>();

    /** The sums of {@link #reserved}, by pool. Guarded by {@code this}. */
    private final Map<QuotaPool, Long> reservedInPool = new EnumMap<>(QuotaPool.class);

    private volatile Function<AccessPolicy, @Nullable Tenant> tenants = policy -> null;
    private volatile boolean caughtUp;

    private record Share(long owner, QuotaPool pool) {}

    QuotaShares(Quota quota, LeaseOwners leaseOwners, PrefixAccounts prefixes) {
        this.quota = quota;
        this.leaseOwners = leaseOwners;
        this.prefixes = prefixes;
    }

    /** Sets the function that finds the tenant of a policy, if it has one. */
    public void identifyWith(Function<AccessPolicy, @Nullable Tenant> function) {
        tenants = function;
    }

    /** Records that the replica has replayed its log. Before that, clients seem to hold less. */
    public void caughtUp() {
        caughtUp = true;
    }

    /** Returns the tenant that sent an admitted command, or null. */
    @Nullable Tenant tenantOf(List<AccessPolicy> policies, Payload command) {
        for (AccessPolicy policy : policies) {
            Tenant tenant = tenants.apply(policy);
            if (tenant != null) {
                names.putIfAbsent(tenant.id(), tenant.name());
                return tenant;
            }
        }
        // A policy that delegates to a CoordinationPolicy still marks the commands of leases.
        Long owner = LeaseOwners.ownerOf(command);
        return owner == null ? null : new Tenant(owner, nameOf(owner), List.of());
    }

    private String nameOf(long owner) {
        return names.getOrDefault(owner, LeaseOwners.label(owner));
    }

    /** Reserves a positive growth and returns its release, or throws {@link NotDone}. */
    synchronized Runnable reserve(Tenant tenant, QuotaPool pool, long growth, Payload command) {
        if (!caughtUp) {
            throw new NotDone(
                    NotDone.Reason.BEHIND,
                    "this host has yet to catch up, and cannot check the client's share of the quota;"
                            + " nothing was done. Try again");
        }
        Share share = new Share(tenant.id(), pool);
        long own = reserved.getOrDefault(share, 0L);
        long free = pool.limitBytes(quota.effectiveBytes()) - quota.usedBytes(pool);
        long unreserved = free - reservedInPool.getOrDefault(pool, 0L);
        if (!FairShare.STORED.allows(held(tenant, pool, null) + own, growth, unreserved)) {
            long held = held(tenant, pool, command);
            if (!FairShare.STORED.allows(held, growth, free)) {
                throw refusal(tenant, pool, held, growth);
            }
            if (!FairShare.STORED.allows(held + own, growth, unreserved)) {
                // The commands in flight may need less than they have reserved.
                throw new Overloaded(
                        "commands in flight have reserved the rest of the share of client "
                                + tenant.name()
                                + " in the coordination group's quota; nothing was done. Try again",
                        RETRY_AFTER);
            }
        }
        addReserved(share, growth);
        return () -> addReserved(share, -growth);
    }

    private synchronized void addReserved(Share share, long bytes) {
        reserved.merge(share, bytes, (before, more) -> before + more == 0 ? null : before + more);
        reservedInPool.merge(share.pool(), bytes, Long::sum);
    }

    /**
     * Returns what a client holds. Without a command, the result is a cheap upper bound. With one,
     * it leaves out other clients' longer prefixes, unless the command writes under them.
     */
    private long held(Tenant tenant, QuotaPool pool, @Nullable Payload command) {
        if (pool == QuotaPool.LEASES) {
            return leaseOwners.heldBytes().getOrDefault(tenant.id(), 0L);
        }
        List<Right> needed =
                command == null
                        ? List.of()
                        : Objects.requireNonNullElse(
                                RequiredRights.ofCommand(LeaseOwners.unwrap(command)), List.of());
        return prefixes.heldBy(
                tenant,
                pool,
                command != null,
                longer -> needed.stream().noneMatch(r -> r.writes() && longer.includes(r)));
    }

    private NotDone refusal(Tenant tenant, QuotaPool pool, long held, long growth) {
        return new NotDone(
                NotDone.Reason.REFUSED,
                "client "
                        + tenant.name()
                        + " holds "
                        + held
                        + " bytes and has no share left, because a part of the free space is kept for"
                        + " clients that hold less: "
                        + quota.explain(
                                pool, quota.usedBytes(pool), growth, quota.effectiveBytes()));
    }

    /** Forgets clients that hold little, if there are many. Called periodically. */
    public void prune() {
        prefixes.closeSmall(MAX_REMEMBERED, quota.effectiveBytes());
        if (names.size() > MAX_REMEMBERED) {
            long small = QuotaPool.LEASES.limitBytes(quota.effectiveBytes()) / MAX_REMEMBERED;
            names.keySet().removeIf(id -> leaseOwners.heldBytes().getOrDefault(id, 0L) <= small);
        }
    }

    /** Returns who holds each quota. The group itself holds what no known client does. */
    public List<ResourceUse> report(String group) {
        List<ResourceUse> uses = new ArrayList<>();
        for (QuotaPool pool : QuotaPool.values()) {
            Map<String, Long> owners = new HashMap<>();
            if (pool == QuotaPool.LEASES) {
                leaseOwners.heldBytes().forEach((id, n) -> owners.put("client " + nameOf(id), n));
            } else {
                prefixes.byClient(pool).forEach((name, n) -> owners.put("client " + name, n));
            }
            long used = quota.usedBytes(pool);
            owners.put("group " + group, used - owners.values().stream().mapToLong(n -> n).sum());
            uses.add(
                    ResourceUse.of(
                            "coordination/" + group + "/" + pool.name().toLowerCase(Locale.ROOT),
                            ResourceUse.BYTES,
                            used,
                            pool.limitBytes(quota.effectiveBytes()),
                            owners));
        }
        return uses;
    }
}
