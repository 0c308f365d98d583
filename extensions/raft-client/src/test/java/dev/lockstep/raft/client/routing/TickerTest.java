package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class TickerTest {
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final List<Long> ticks = new ArrayList<>();
    private final Ticker ticker = new Ticker((nanos, task) -> timers.add(task), ticks::add);

    private List<Long> fire(int count) {
        ticks.clear();
        for (int i = 0; i < count; i++) {
            timers.remove().run();
        }
        return ticks;
    }

    @Test
    void slowsDownUntilTheNextFailure() {
        ticker.speedUp();
        ticker.speedUp();
        assertThat(fire(50)).hasSize(50).containsOnly(20L);
        assertThat(fire(1)).containsExactly(160L);
        ticker.speedUp();
        assertThat(fire(2)).containsExactly(20L);
        assertThat(timers).hasSize(1);
    }

    @Test
    void shortTimeoutKeepsTheFastRate() {
        ticker.fitTimeout(100);
        ticker.fitTimeout(60_000);
        ticker.speedUp();
        assertThat(fire(60)).containsOnly(20L);
    }
}
