package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.store.Key;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Request;
import dev.lockstep.examples.kv.store.SetReplyMode;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.examples.kv.value.Condition;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExpiryTickerTest {
    private final ManualClock clock = new ManualClock();
    private final KvStore store = new KvStore();
    private final DirectGroup group = new DirectGroup(store, clock);
    private final ExpiryTicker ticker = new ExpiryTicker(group, store);

    @Test
    void proposesOnlyWhileAKeyIsExpired() {
        ticker.tick();
        set("k", 100);
        ticker.tick();
        assertThat(group.log()).hasSize(1);
        clock.advance(100);
        ticker.tick();
        assertThat(group.log()).hasSize(2);
        assertThat(store.counts().keys()).isZero();
        ticker.tick();
        assertThat(group.log()).hasSize(2);
    }

    @Test
    void proposesUntilAllExpiredKeysAreFreed() {
        for (int i = 0; i < 10_000; i++) {
            set("k" + i, 100);
        }
        clock.advance(100);
        ticker.tick();
        assertThat(store.counts().keys()).isZero();
        assertThat(store.unreclaimedKeys()).isPositive();
        ticker.tick();
        assertThat(store.unreclaimedKeys()).isZero();
    }

    @Test
    void hasAtMostOneTickInFlight() {
        set("k", 100);
        clock.advance(100);
        group.hold();
        ticker.tick();
        ticker.tick();
        group.release();
        assertThat(group.log()).hasSize(2);
    }

    @Test
    void proposesAgainAfterAFailedTick() {
        set("k", 100);
        clock.advance(100);
        group.failNext(new OutcomeUnknown("the leader was lost"));
        ticker.tick();
        assertThat(store.counts().keys()).isOne();
        ticker.tick();
        assertThat(store.counts().keys()).isZero();
    }

    @Test
    void proposesOnlyWhileItsReplicaLeads() {
        set("k", 100);
        clock.advance(100);
        group.role(Role.FOLLOWER);
        ticker.tick();
        assertThat(group.log()).hasSize(1);
        group.role(Role.LEADER);
        ticker.tick();
        assertThat(store.counts().keys()).isZero();
    }

    private void set(String key, long lifetimeMillis) {
        Write.Set set =
                new Write.Set(
                        Key.of(key),
                        Payload.of("v"),
                        Condition.ALWAYS,
                        lifetimeMillis,
                        SetReplyMode.OK);
        group.propose(new Request.Batch(List.of(set)).toPayload()).join();
    }
}
