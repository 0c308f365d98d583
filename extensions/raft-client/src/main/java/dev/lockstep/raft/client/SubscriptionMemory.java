package dev.lockstep.raft.client;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.spi.FairShare;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Divides the memory for subscriptions among clients, within a client among its connections, and
 * within a connection among groups. Runs on the event loop.
 *
 * <p>An idle subscription never ends by itself, so refusals alone would leave the memory to those
 * that came first. An owner without a share therefore displaces the newest subscriptions of one
 * that holds more. The limit ignores the budget's other uses, because a refusal is final and must
 * not follow from a passing burst. Those uses keep their reserves.
 */
final class SubscriptionMemory {
    private final MemoryBudget budget;
    private final MemoryBudget.Account account;
    private final Owner root = new Owner(null, "");

    /** One subscription's memory. */
    abstract static class Holding {
        private @Nullable Owner owner;
        private @Nullable Holding older;
        private @Nullable Holding newer;

        /** Returns the size, which must not change. */
        abstract long bytes();

        /** Fails the subscription and {@linkplain #release releases} it. */
        abstract void fail(NotDone cause);
    }

    /** The server, a client, a connection or one group of a connection. Removed when empty. */
    private static final class Owner {
        final @Nullable Owner parent;
        final Object key;
        final Map<Object, Owner> parts = new HashMap<>();
        long bytes;
        @Nullable Holding newest;

        Owner(@Nullable Owner parent, Object key) {
            this.parent = parent;
            this.key = key;
        }

        Owner part(Object key) {
            return parts.computeIfAbsent(key, absent -> new Owner(this, absent));
        }

        long bytesOf(Object key) {
            Owner part = parts.get(key);
            return part == null ? 0 : part.bytes;
        }

        @Nullable Owner largestPart() {
            Owner largest = null;
            for (Owner part : parts.values()) {
                if (largest == null || part.bytes > largest.bytes) {
                    largest = part;
                }
            }
            return largest;
        }

        Holding newestOfLargestPart() {
            Owner largest = largestPart();
            return largest == null ? Objects.requireNonNull(newest) : largest.newestOfLargestPart();
        }

        void add(long deltaBytes) {
            bytes += deltaBytes;
            if (parent != null) {
                if (bytes == 0) {
                    parent.parts.remove(key);
                }
                parent.add(deltaBytes);
            }
        }
    }

    SubscriptionMemory(MemoryBudget budget) {
        this.budget = budget;
        this.account = budget.account(MemoryUse.SUBSCRIPTIONS);
    }

    /** Returns a limit within which one client holds 30,000 subscriptions in a heap of 128 MiB. */
    long limitBytes() {
        return budget.limitBytes() / 8 * 5;
    }

    long bytesOf(String client) {
        return root.bytesOf(client);
    }

    /** Charges a subscription until {@link #release}, or throws {@link NotDone}. */
    void acquire(Holding holding, String client, Object connection, String group) {
        long bytes = holding.bytes();
        while (!FairShare.STORED.allows(root.bytesOf(client), bytes, limitBytes() - root.bytes)) {
            Owner larger = largerOwner(bytes, client, connection, group);
            if (larger == null) {
                throw refusal();
            }
            larger.newestOfLargestPart().fail(refusal());
        }
        Owner owner = root.part(client).part(connection).part(group);
        holding.owner = owner;
        holding.older = owner.newest;
        if (owner.newest != null) {
            owner.newest.newer = holding;
        }
        owner.newest = holding;
        owner.add(bytes);
        account.charge(bytes);
    }

    /** Returns the first owner beside the path that holds more than the requester would. */
    private @Nullable Owner largerOwner(long moreBytes, Object... path) {
        Owner level = root;
        for (int i = 0; i < path.length && level != null; i++) {
            Owner largest = level.largestPart();
            if (largest != null && largest.bytes > level.bytesOf(path[i]) + moreBytes) {
                return largest;
            }
            level = level.parts.get(path[i]);
        }
        return null;
    }

    void release(Holding holding) {
        Owner owner = Objects.requireNonNull(holding.owner);
        if (holding.older != null) {
            holding.older.newer = holding.newer;
        }
        if (holding.newer != null) {
            holding.newer.older = holding.older;
        } else {
            owner.newest = holding.older;
        }
        holding.owner = null;
        holding.older = null;
        holding.newer = null;
        owner.add(-holding.bytes());
        account.release(holding.bytes());
    }

    /** Not retryable: a subscription has no deadline, so it would stall without an error. */
    private static NotDone refusal() {
        return NotDone.refusedForNow(
                "the host's memory for subscriptions is short, and this client is among those that"
                        + " hold the most; no event was skipped. Close some subscriptions, or raise"
                        + " the host's memory-bytes");
    }
}
