package dev.lockstep.raft.runtime.time;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.model.NodeId;
import org.junit.jupiter.api.Test;

/** Checks, among other things, that durations in log time ignore steps of the wall clock. */
class LogClockTest {
    private static final long MILLI = 1_000_000;
    private static final NodeId PEER = NodeId.of("n2");

    private final LogClock clock = new LogClock(0, 50_000, 10_000);

    @Test
    void logThatIsAheadOfTheWallClockAdvancesAtFullSpeed() {
        assertThat(new LogClock(0, 1_000, 90_000).millisAt(5_000 * MILLI)).isEqualTo(95_000);
        clock.observe(0, 90_000); // from a leader of an older version, which reports no time
        assertThat(clock.millisAt(5_000 * MILLI)).isEqualTo(95_000);
    }

    @Test
    void busyLeaderSlewsBackWithoutDecreasing() {
        long newest = 0;
        for (long now = 0; now <= 5_000 * MILLI; now += MILLI / 2) {
            clock.lead(now, 0);
            assertThat(clock.millisAt(now)).isGreaterThanOrEqualTo(newest);
            newest = clock.millisAt(now);
            clock.observe(now, newest);
        }
        assertThat(newest).isEqualTo(54_995);
    }

    @Test
    void delayedReplyDoesNotDisturbACorrectClock() {
        clock.adjust(PEER, true, new LogTimeReply(0, 50_001, true), 8_000 * MILLI);
        assertThat(clock.millisAt(0)).isEqualTo(50_000);
    }

    @Test
    void replyToAnEarlierProcessIsIgnored() {
        assertThat(clock.adjust(PEER, true, new LogTimeReply(-1, 70_000, true), 0)).isFalse();
        assertThat(clock.adjust(PEER, true, new LogTimeReply(1, 70_000, true), 0)).isFalse();
        assertThat(clock.millisAt(0)).isEqualTo(50_000);
    }

    @Test
    void onlyTheLeaderSetsAConfirmedClockBack() {
        clock.adjust(PEER, false, new LogTimeReply(0, 40_000, true), 0);
        clock.adjust(PEER, false, new LogTimeReply(0, 30_000, true), 0);
        clock.adjust(PEER, false, new LogTimeReply(0, 30_000, false), 0);
        assertThat(clock.millisAt(0)).isEqualTo(40_000);
        clock.adjust(PEER, true, new LogTimeReply(0, 30_000, true), 0);
        assertThat(clock.millisAt(0)).isEqualTo(30_000);
    }

    @Test
    void earlierOfTwoEstimatesIsTakenButNotBelowTheLog() {
        clock.adjust(PEER, false, new LogTimeReply(0, 90_000, false), 0);
        assertThat(clock.millisAt(0)).isEqualTo(50_000);
        clock.adjust(PEER, false, new LogTimeReply(0, 1, false), 0);
        assertThat(clock.millisAt(0)).isEqualTo(10_000);
        assertThat(clock.reply(7, 0)).isEqualTo(new LogTimeReply(7, 50_000, false));
    }
}
