package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.example.inventory.Inventory.Add;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

class WallClockTest {
    static long toLogTime(RaftGroup group, Clock clock, Instant nineOClock) {
        return group.logTimeMillis() + Duration.between(clock.instant(), nineOClock).toMillis();
    }

    @Test
    void deadlineLiesAsFarAheadInLogTimeAsOnTheWallClock() {
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            RaftGroup group = cluster.open("g", Inventory::new).onLeader();
            group.typed(Inventory.CODECS).propose(new Add("apple", 1)).join();
            Clock eightOClock =
                    Clock.fixed(Instant.EPOCH.plus(Duration.ofHours(8)), ZoneOffset.UTC);

            long dueMillis = toLogTime(group, eightOClock, Instant.EPOCH.plus(Duration.ofHours(9)));

            cluster.skip(Duration.ofMinutes(59));
            assertThat(group.logTimeMillis()).isLessThan(dueMillis);
            cluster.skip(Duration.ofMinutes(2));
            assertThat(group.logTimeMillis()).isGreaterThan(dueMillis);
        }
    }
}
