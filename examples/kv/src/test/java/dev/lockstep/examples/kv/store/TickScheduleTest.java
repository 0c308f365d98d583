package dev.lockstep.examples.kv.store;

import static dev.lockstep.examples.kv.store.Fixture.set;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ScheduledCommand;
import org.junit.jupiter.api.Test;

/** Checks when the store asks the leader for a tick. */
class TickScheduleTest {
    private final Fixture kv = new Fixture();

    @Test
    void tickIsDueOnlyOnceAKeyHasExpired() {
        kv.at(1_000, set("permanent", "v"));
        assertThat(kv.store.nextScheduledPayload()).isNull();
        kv.at(1_000, set("k", "v", 500));
        assertThat(runTick()).isEqualTo(1_500);
        assertThat(kv.store.counts().keys()).isOne();
        assertThat(kv.store.nextScheduledPayload()).isNull();
    }

    @Test
    void ticksContinueUntilAllExpiredKeysAreFreed() {
        for (int i = 0; i < 10_000; i++) {
            kv.at(1_000, set("k" + i, "v", 100));
        }
        assertThat(runTick()).isEqualTo(1_100);
        assertThat(kv.store.counts().keys()).isZero();
        assertThat(kv.store.unreclaimedKeys()).isPositive();
        assertThat(runTick()).isEqualTo(1_200);
        assertThat(kv.store.unreclaimedKeys()).isZero();
        assertThat(kv.store.nextScheduledPayload()).isNull();
    }

    @Test
    void deadlinesOfOnePeriodShareATick() {
        for (int lifetimeMillis = 1; lifetimeMillis <= 101; lifetimeMillis++) {
            kv.at(1_000, set("k" + lifetimeMillis, "v", lifetimeMillis));
        }
        assertThat(runTick()).isEqualTo(1_100);
        assertThat(kv.store.counts().keys()).isOne();
        assertThat(runTick()).isEqualTo(1_200);
        assertThat(kv.store.nextScheduledPayload()).isNull();
    }

    @Test
    void deadlineAtTheEndOfTimeNeedsNoTick() {
        kv.at(1_000, set("k", "v", Long.MAX_VALUE - 1_001));
        assertThat(kv.store.counts().volatileKeys()).isOne();
        assertThat(kv.store.nextScheduledPayload()).isNull();
    }

    /** Applies the scheduled command at its deadline, and returns the deadline. */
    private long runTick() {
        ScheduledCommand<Payload> next = kv.store.nextScheduledPayload();
        kv.store.apply(kv.command(next.dueMillis(), Request.read(next.command())));
        return next.dueMillis();
    }
}
