package dev.lockstep.raft.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class EntryCacheLimiterTest {
    private final MemoryBudget budget = new MemoryBudget(1 << 20);
    private final HostLogMemory host = new HostLogMemory(budget, 100, 50);
    private final EntryCacheLimiter memory = new EntryCacheLimiter(host, Runnable::run);
    private final List<Holder> holders = new ArrayList<>();

    /** A replica that can evict all entries except those in flight. */
    private final class Holder {
        private final EntryCacheLimiter.Account account =
                account(() -> this.bytes, () -> this.bytes = this.underWay);
        private long bytes;
        private long underWay;

        Holder() {
            holders.add(this);
        }

        void holds(long now) {
            bytes = now;
            memory.used(account);
        }
    }

    private List<Long> held() {
        return holders.stream().map(holder -> holder.bytes).toList();
    }

    private static EntryCacheLimiter.Account account(LongSupplier cached, Runnable free) {
        return new EntryCacheLimiter.Account() {
            @Override
            protected long cachedBytes() {
                return cached.getAsLong();
            }

            @Override
            protected void freeMemory() {
                free.run();
            }
        };
    }

    @Test
    void unusedReplicaIsEvictedFirst() {
        Holder quiet = new Holder();
        Holder busy = new Holder();
        Holder newcomer = new Holder();
        quiet.holds(40);
        busy.holds(40);
        newcomer.holds(30); // all were used, so the second pass evicts the first
        assertThat(held()).containsExactly(0L, 40L, 30L);
        busy.holds(45);
        newcomer.holds(60);
        assertThat(held()).containsExactly(0L, 0L, 60L);
    }

    @Test
    void cacheShrinksWhenOtherUsesGrow() {
        HostLogMemory unlimited = new HostLogMemory(budget, Integer.MAX_VALUE, 0);
        EntryCacheLimiter idleLoop = new EntryCacheLimiter(unlimited, Runnable::run);
        Holder idle = new Holder();
        idle.bytes = 200_000;
        idleLoop.used(idle.account);
        assertThat(budget.usedBytes(MemoryUse.CACHE)).isEqualTo(200_000);

        budget.account(MemoryUse.REQUESTS).charge(400_000);
        new EntryCacheLimiter(unlimited, Runnable::run).used(new Holder().account);
        assertThat(idle.bytes).isZero();
        assertThat(budget.usedBytes(MemoryUse.CACHE)).isZero();
    }

    @Test
    void entriesInFlightAreNotEvicted() {
        Holder one = new Holder();
        Holder other = new Holder();
        one.underWay = 80;
        one.holds(90);
        other.underWay = 70;
        other.holds(75);
        assertThat(held()).containsExactly(80L, 70L);
        one.underWay = 0;
        one.holds(80);
        assertThat(held()).containsExactly(0L, 70L);
    }

    @Test
    void closedReplicaIsNoLongerCounted() {
        Holder closed = new Holder();
        Holder other = new Holder();
        closed.underWay = 90;
        closed.holds(90);
        memory.closed(closed.account);
        closed.holds(90); // its last effects still run
        other.holds(95);
        assertThat(other.bytes).isEqualTo(95);
        assertThat(memory.cachingReplicas()).isEqualTo(1);
    }

    @Test
    void loopRequestsEvictionFromTheLargestCache() {
        Holder quiet = new Holder();
        quiet.holds(90);
        EntryCacheLimiter other = new EntryCacheLimiter(host, Runnable::run);
        other.used(account(() -> 20, () -> {}));
        assertThat(held()).containsExactly(0L);
    }

    @Test
    void evictionRequestsAreCoalesced() {
        List<Runnable> asked = new ArrayList<>();
        EntryCacheLimiter stuck = new EntryCacheLimiter(host, asked::add);
        stuck.used(account(() -> 90, () -> {}));
        Holder busy = new Holder();
        busy.underWay = 20;
        busy.holds(20);
        busy.holds(20);
        assertThat(asked).hasSize(1);
        asked.get(0).run();
        busy.holds(20);
        assertThat(asked).hasSize(2);
    }

    /** A loop's own size does not show which replicas can spare their entries. */
    @Test
    void loopWithTheLargestCacheAlsoRequestsEvictionFromOthers() {
        Holder quiet = new Holder();
        quiet.holds(30);
        EntryCacheLimiter busy = new EntryCacheLimiter(host, Runnable::run);
        busy.used(account(() -> 90, () -> {}));
        assertThat(held()).containsExactly(0L);
    }

    @Test
    void overfullWhenUnevictableEntriesExceedTheLimit() {
        Holder one = new Holder();
        one.underWay = 150;
        one.holds(150);
        assertThat(host.isOverfull()).isFalse();
        one.underWay = 151;
        one.holds(151);
        assertThat(host.isOverfull()).isTrue();
    }
}
