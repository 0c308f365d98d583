package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.coordination.state.structure.Structure;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;

/**
 * Counts the bytes under the prefixes that clients with a policy write to. Thread-safe.
 *
 * <p>Keys, atomic longs, latches and rate limiters record no writer, so a client is charged for
 * what lies under its prefixes. The accounts are local to a replica and decide nothing about
 * committed commands. An account opens with an estimate when its client first writes through this
 * host. The apply thread recounts it before the next command, and keeps it exact from then on.
 */
public final class PrefixAccounts {
    /** The most names that a report gives for a prefix that clients have in common. */
    private static final int MAX_NAMES = 3;

    private final Collection<Structure> structures;
    private final NavigableMap<String, Account> accounts = new ConcurrentSkipListMap<>();
    private final Queue<Account> estimated = new ConcurrentLinkedQueue<>();

    private final class Account {
        final QuotaPool pool;
        final Right right;
        final Set<String> clients = new ConcurrentSkipListSet<>();

        /**
         * Includes the accounts of longer prefixes. Once published, only the apply thread writes.
         */
        volatile long bytes;

        Account(QuotaPool pool, Right right) {
            this.pool = pool;
            this.right = right;
            recount();
        }

        void recount() {
            long sum = 0;
            for (Structure structure : structures) {
                sum += structure.pool() == pool ? structure.heapBytesUnder(right) : 0;
            }
            bytes = sum;
        }
    }

    public PrefixAccounts(Collection<Structure> structures) {
        this.structures = structures;
    }

    /** The length keeps the keys of one map from being a prefix of another's. */
    private static String keyOf(QuotaPool pool, String map, String name) {
        return pool.name() + "/" + map.length() + "/" + map + name;
    }

    /**
     * Records a change of size, on the apply thread.
     *
     * @param map the key's map, or empty for a named structure
     */
    void add(QuotaPool pool, String map, String name, long deltaBytes) {
        if (deltaBytes == 0 || accounts.isEmpty()) {
            return;
        }
        String key = keyOf(pool, map, name);
        for (var entry = accounts.floorEntry(key); entry != null; ) {
            String candidate = entry.getKey();
            if (key.startsWith(candidate)) {
                Account account = entry.getValue();
                long before = account.bytes;
                account.bytes = before + deltaBytes;
                entry = accounts.lowerEntry(candidate);
            } else {
                int common = 0;
                while (candidate.charAt(common) == key.charAt(common)) {
                    common++;
                }
                entry = accounts.floorEntry(key.substring(0, common));
            }
        }
    }

    /** Makes the new accounts exact, on the apply thread. */
    public void recountNew() {
        for (Account next = estimated.poll(); next != null; next = estimated.poll()) {
            next.recount();
        }
    }

    /** Recounts every account after a restore, on the apply thread. */
    public void recountAll() {
        accounts.values().forEach(Account::recount);
    }

    /**
     * Returns the bytes under a client's prefixes, and opens their accounts.
     *
     * @param isForeign selects the longer prefixes of other clients whose bytes are left out; it is
     *     not asked unless {@code exact} is set
     */
    public long heldBy(Tenant tenant, QuotaPool pool, boolean exact, Predicate<Right> isForeign) {
        long held = 0;
        for (Right right : tenant.writable()) {
            if (pool == QuotaPool.RATE_LIMITERS && right.scope() != Right.Scope.NAMES) {
                continue;
            }
            String key = keyOf(pool, right.map(), right.prefix());
            Account account = accounts.get(key);
            if (account == null) {
                account = new Account(pool, right);
                Account earlier = accounts.putIfAbsent(key, account);
                account = earlier == null ? account : earlier;
                estimated.add(account);
            }
            if (account.clients.size() < MAX_NAMES) {
                account.clients.add(tenant.name());
            }
            held += exact ? bytesWithout(key, account, isForeign) : account.bytes;
        }
        return held;
    }

    private long bytesWithout(String key, Account account, Predicate<Right> isForeign) {
        long bytes = account.bytes;
        String skipped = null;
        for (Map.Entry<String, Account> entry : accounts.tailMap(key, false).entrySet()) {
            String longer = entry.getKey();
            if (!longer.startsWith(key)) {
                break;
            }
            if ((skipped == null || !longer.startsWith(skipped))
                    && isForeign.test(entry.getValue().right)) {
                bytes -= entry.getValue().bytes;
                skipped = longer;
            }
        }
        return Math.max(0, bytes);
    }

    /** Returns the bytes by client. Each byte counts for the longest prefix that it lies under. */
    public Map<String, Long> byClient(QuotaPool pool) {
        Map<String, Long> held = new TreeMap<>();
        accounts.forEach(
                (key, account) -> {
                    if (account.pool == pool && !account.clients.isEmpty()) {
                        held.merge(
                                String.join(" or ", List.copyOf(account.clients)),
                                bytesWithout(key, account, longer -> true),
                                Long::sum);
                    }
                });
        return held;
    }

    /** Bounds the accounts. A small one is cheap to open again. */
    public void closeSmall(int maxAccounts, long quotaBytes) {
        if (accounts.size() > maxAccounts) {
            accounts.values().removeIf(a -> a.bytes <= a.pool.limitBytes(quotaBytes) / maxAccounts);
            estimated.removeIf(
                    a -> !accounts.containsKey(keyOf(a.pool, a.right.map(), a.right.prefix())));
        }
    }
}
