package dev.lockstep.raft.coordination.state.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.state.CoordinationMachine;
import dev.lockstep.raft.coordination.state.data.BucketFormat.Outcome;
import dev.lockstep.raft.coordination.state.data.BucketFormat.Refund;
import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReservationTest {
    /** A token is 10 units, and each millisecond refills one. */
    private static final RateLimit LIMIT = new RateLimit("r", 3, 1, 10);

    private final List<Refund> refunds = new ArrayList<>();
    private CoordinationMachine machine = new CoordinationMachine();
    private long index;
    private long nowMillis;

    /** The model is a queue in front of a bucket that is never in debt. */
    @Test
    void reservationsAreDueExactlyWhenAQueueWouldServeThem() {
        Random random = new Random(1);
        Map<Long, Integer> queue = new LinkedHashMap<>();
        Map<Long, Long> dueMillis = new LinkedHashMap<>();
        int level = 30;
        for (; nowMillis < 5000; nowMillis++, level = Math.min(30, level + 1)) {
            level = serve(queue, level, dueMillis);
            if (random.nextInt(14) == 0) {
                int tokens = random.nextInt(1, 4);
                Outcome outcome = reserve(tokens, random.nextInt(150));
                assertThat(outcome.waitMillis() == 0)
                        .isEqualTo(queue.isEmpty() && level >= 10 * tokens);
                if (outcome.waitMillis() == 0 || outcome.reservation() != 0) {
                    queue.put(index, 10 * tokens);
                    dueMillis.put(index, nowMillis + outcome.waitMillis());
                }
            } else if (random.nextInt(10) == 0) {
                long id = index - random.nextInt(8);
                refunds.clear();
                apply(BucketFormat.cancel(LIMIT, id));
                Integer units = queue.remove(id);
                assertThat(refunds)
                        .isEqualTo(units == null ? List.of() : List.of(new Refund(id, units)));
                if (units != null) {
                    dueMillis.replaceAll(
                            (other, due) -> other > id ? Math.max(nowMillis, due - units) : due);
                }
            } else if (random.nextInt(50) == 0) {
                restart();
            }
            level = serve(queue, level, dueMillis);
        }
        nowMillis += 1000;
        apply(CounterTable.set("any", 0));
        assertThat(machine.quota().usedBytes(QuotaPool.RATE_LIMITERS)).isZero();
    }

    private int serve(Map<Long, Integer> queue, int level, Map<Long, Long> dueMillis) {
        for (long id : List.copyOf(queue.keySet())) {
            if (queue.get(id) > level) {
                break;
            }
            level -= queue.remove(id);
            assertThat(dueMillis.remove(id)).isEqualTo(nowMillis);
        }
        return level;
    }

    @Test
    void largestDebtDoesNotOverflow() {
        RateLimit limit = new RateLimit("r", 1_000_000_000, 1, 31 * 86_400_000L);
        for (int i = 0; i < 5; i++) {
            Payload command = BucketFormat.reserve(limit, limit.capacity(), Long.MAX_VALUE);
            Outcome outcome = Outcome.decode(apply(command));
            assertThat(outcome.waitMillis() > 0).isEqualTo(i > 0);
            assertThat(outcome.reservation()).isZero();
        }
    }

    private Outcome reserve(int tokens, long maxWaitMillis) {
        return Outcome.decode(apply(BucketFormat.reserve(LIMIT, tokens, maxWaitMillis)));
    }

    private Payload apply(Payload command) {
        return Wire.body(
                machine.apply(
                        new Command(new LogPosition(1, ++index), nowMillis, command),
                        (topic, data) -> refunds.add(Refund.decode(data))));
    }

    private void restart() {
        long bytes = machine.quota().usedBytes(QuotaPool.RATE_LIMITERS);
        machine =
                Wire.decode(
                        Wire.encode(machine.snapshot()::writeTo),
                        in -> {
                            CoordinationMachine restored = new CoordinationMachine();
                            restored.restore(in);
                            return restored;
                        });
        assertThat(machine.quota().usedBytes(QuotaPool.RATE_LIMITERS)).isEqualTo(bytes);
    }
}
