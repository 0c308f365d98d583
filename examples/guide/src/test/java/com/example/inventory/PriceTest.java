package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.ReplicatedGroup;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The sample of the guide to subscriptions, and its advice for each failure. */
class PriceTest {
    @AutoClose private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private final ReplicatedGroup<Price> price = cluster.open("price", Price::new);
    private final String watched = Faults.otherThan(cluster, price.leader());
    private final List<String> shown = new CopyOnWriteArrayList<>();

    @Test
    void watchResumesOnAnotherReplicaWithoutGapOrDuplicate() {
        set("1");
        Subscription first = Price.watch(price.on(watched), this::show);
        set("2");
        awaitShown("1", "2");
        cluster.stop(watched);
        set("3");
        assertThatThrownBy(() -> cluster.join(first.ended())).hasCauseInstanceOf(NotDone.class);

        resume(price.onLeader(), first);
        set("4");
        awaitShown("1", "2", "3", "4");
    }

    @Test
    void batchIsDeliveredAgainAfterTheSubscriberHasThrown() {
        set("1");
        Subscription first =
                Price.watch(
                        price.on(watched),
                        value -> show(Payload.of("" + Long.parseLong(value.asString()))));
        set("not a number");
        assertThatThrownBy(() -> cluster.join(first.ended()))
                .hasCauseInstanceOf(NumberFormatException.class);

        resume(price.on(watched), first);
        awaitShown("1", "not a number");
    }

    @Test
    void newWatchShowsTheCurrentPriceAfterEventsAreLostInARestart() {
        set("1");
        Subscription first = Price.watch(price.on(watched), this::show);
        first.close();
        set("2");
        price.on(watched).read(Payload.EMPTY).join();
        price.on(watched).snapshot().join();
        cluster.kill(watched);
        cluster.start(watched);
        price.on(watched).awaitReady().join();
        assertThatThrownBy(() -> cluster.join(resume(price.on(watched), first).ended()))
                .hasCauseInstanceOf(EventsCompacted.class);

        Price.watch(price.on(watched), this::show);
        set("3");
        awaitShown("1", "2", "3");
    }

    private Subscription resume(RaftGroup replica, Subscription ended) {
        return replica.subscribe(
                "price/", ended.index(), batch -> batch.events().forEach(e -> show(e.data())));
    }

    private void set(String value) {
        price.onLeader().propose(Payload.of(value)).join();
    }

    private void show(Payload value) {
        shown.add(value.asString());
    }

    private void awaitShown(String... values) {
        cluster.waitUntil("all prices are shown", () -> shown.size() >= values.length);
        assertThat(shown).containsExactly(values);
    }
}
