package dev.lockstep.raft.admin.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.doctor.NodeFacts;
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
        assertThat(history.summary(hour)).isEqualTo(new NodeFacts.Syncs(2, 500, 900, 3_600_000));
        history.record(hour, 1_000_000);
        assertThat(history.summary(hour)).isEqualTo(new NodeFacts.Syncs(1, 1, 1, 0));
    }
}
