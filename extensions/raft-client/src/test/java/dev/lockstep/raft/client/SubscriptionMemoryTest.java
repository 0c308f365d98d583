package dev.lockstep.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SubscriptionMemoryTest {
    private static final int BYTES = 1024;

    private final MemoryBudget budget = new MemoryBudget(1 << 20);
    private final SubscriptionMemory memory = new SubscriptionMemory(budget);
    private final int capacity = (int) (memory.limitBytes() / BYTES);

    /** Opens subscriptions up to the first refusal, and returns a live list of those that hold. */
    private List<SubscriptionMemory.Holding> open(
            int count, String client, String connection, String group) {
        List<SubscriptionMemory.Holding> open = new ArrayList<>();
        try {
            while (open.size() < count) {
                SubscriptionMemory.Holding holding =
                        new SubscriptionMemory.Holding() {
                            @Override
                            long bytes() {
                                return BYTES;
                            }

                            @Override
                            void fail(NotDone cause) {
                                assertThat(open.remove(open.size() - 1)).isSameAs(this);
                                memory.release(this);
                            }
                        };
                memory.acquire(holding, client, connection, group);
                open.add(holding);
            }
        } catch (NotDone e) {
            assertThat(e.reason()).isEqualTo(NotDone.Reason.REFUSED);
        }
        return open;
    }

    @Test
    void singleClientGetsMostAndReturnsAll() {
        var greedy = open(capacity, "a", "1", "g");
        assertThat(greedy).hasSize(capacity * 7 / 8);
        assertThat(budget.usedBytes()).isEqualTo((long) greedy.size() * BYTES);
        greedy.forEach(memory::release);
        assertThat(budget.usedBytes()).isZero();
        assertThat(open(capacity, "b", "2", "g")).hasSameSizeAs(greedy);
    }

    @Test
    void latecomerIsServedAfterManyGreedyClients() {
        var light = open(5, "early", "0", "g");
        for (int i = 0; i < 20; i++) {
            open(capacity, "greedy" + i, "1", "g");
        }
        assertThat(open(20, "late", "2", "g")).hasSize(20);
        assertThat(light).hasSize(5);
        assertThat(budget.usedBytes()).isLessThan(memory.limitBytes());
    }

    @Test
    void moreConnectionsGiveAClientNoLargerShare() {
        for (int i = 0; i < 20; i++) {
            open(capacity, "greedy", "connection" + i, "g");
        }
        assertThat(open(capacity, "other", "1", "g")).hasSizeGreaterThan(capacity * 2 / 5);
    }

    @Test
    void greedyClientStillServesItsOtherConnectionsAndGroups() {
        var greedy = open(capacity, "a", "1", "g");
        assertThat(open(10, "a", "2", "g")).hasSize(10);
        assertThat(open(10, "a", "1", "locks")).hasSize(10);
        assertThat(greedy).hasSize(capacity * 7 / 8 - 20);
    }
}
