package dev.lockstep.raft.admin.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.admin.api.Activity;
import dev.lockstep.raft.admin.api.Election;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Clock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ActivityRecorderTest {
    private static final GroupId GROUP = GroupId.of("g");
    private long seconds;
    private final ActivityRecorder recorder =
            new ActivityRecorder(
                    new Clock() {
                        @Override
                        public long nanoTime() {
                            return TimeUnit.SECONDS.toNanos(seconds);
                        }

                        @Override
                        public long wallMillis() {
                            return 0;
                        }
                    });

    @Test
    void reportsTheLastCompleteSeconds() {
        recorder.applied(GROUP, 0, 0, 10);
        recorder.entriesCommitted(GROUP, 7);
        for (long millis = 100; millis > 0; millis--) {
            recorder.committed(GROUP, millis * 1_000_000);
        }
        seconds++;
        assertThat(recorder.activity())
                .usingRecursiveComparison()
                .ignoringFields("recent")
                .isEqualTo(new Activity(0, 10, 7, 50.0, 99.0, null));
        recorder.entriesCommitted(GROUP, 3);
        seconds += 2;
        assertThat(recorder.activity().committedPerSecond()).isZero();
        assertThat(recorder.activity().recent())
                .startsWith(
                        new Activity.Second(2, 0, null, null),
                        new Activity.Second(1, 3, null, null),
                        new Activity.Second(0, 7, 50.0, 99.0));
    }

    @Test
    void listsOnlyTheElectionsWhoseTimeItKnows() {
        recorder.roleChanged(GROUP, Role.FOLLOWER, 1, NodeId.of("found-at-start"));
        recorder.roleChanged(GROUP, Role.FOLLOWER, 2, null);
        recorder.roleChanged(GROUP, Role.FOLLOWER, 2, NodeId.of("seen"));
        recorder.roleChanged(GROUP, Role.PRE_CANDIDATE, 2, null);
        seconds += 60;
        recorder.roleChanged(GROUP, Role.FOLLOWER, 3, null);
        recorder.roleChanged(GROUP, Role.FOLLOWER, 3, NodeId.of("found-after-partition"));
        recorder.roleChanged(GROUP, Role.CANDIDATE, 4, null);
        seconds += 60;
        recorder.roleChanged(GROUP, Role.LEADER, 4, NodeId.of("self"));
        assertThat(recorder.elections())
                .extracting(Election::leader)
                .containsExactly("self", "seen");
    }

    @Test
    void keepsEachOfTheLatestElectionsOnce() {
        for (int event = 0; event < 200; event++) {
            recorder.roleChanged(GROUP, Role.FOLLOWER, event / 2, NodeId.of("n" + event / 2));
        }
        assertThat(recorder.elections())
                .hasSize(50)
                .startsWith(
                        new Election(0, "g", 99, "n99", "n98"),
                        new Election(0, "g", 98, "n98", "n97"));
    }
}
