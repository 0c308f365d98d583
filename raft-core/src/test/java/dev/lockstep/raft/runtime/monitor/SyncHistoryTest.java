package dev.lockstep.raft.runtime.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SyncHistoryTest {
    @Test
    void idleNodeKeepsItsFiguresUntilNewSyncsReplaceThem() {
        long hour = Duration.ofHours(1).toNanos();
        SyncHistory history = new SyncHistory();
        assertThat(history.summary(0)).isNull();
        history.record(0, 900_000_000);
        history.record(0, 100_000_000);
        assertThat(history.summary(hour))
                .isEqualTo(new SyncHistory.Summary(2, 500, 900, 3_600_000));
        history.record(hour, 1_000_000);
        assertThat(history.summary(hour)).isEqualTo(new SyncHistory.Summary(1, 1, 1, 0));
    }
}
