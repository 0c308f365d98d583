package dev.lockstep.raft.runtime.subscription;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SubscriberTooSlow;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class EventFeedTest {
    private static final Payload MIB = Payload.wrap(new byte[1 << 20]);
    private final Queue<Runnable> completions = new ArrayDeque<>();
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final MemoryBudget budget = new MemoryBudget(1L << 30);
    private final EventFeed feed =
            new EventFeed(
                    new DetachedGroup(completions::add),
                    new EventMemory(budget),
                    (task, nanos) -> timers.add(task));

    private void publish(long index, String topic, Payload data) {
        feed.publish(new EventBatch(index, List.of(new PublishedEvent(topic, data))));
    }

    private EventPage page(CompletableFuture<EventPage> call) {
        while (!completions.isEmpty()) {
            completions.remove().run();
        }
        return call.getNow(null);
    }

    @Test
    void eventWakesOnlyMatchingCallsAndCancelUnparksTheRest() {
        List<CompletableFuture<EventPage>> calls = new ArrayList<>();
        for (int i = 0; i < 10_000; i++) {
            calls.add(feed.next("k" + i, 0));
        }
        publish(1, "k123", Payload.EMPTY);
        assertThat(completions).hasSize(3);
        assertThat(calls.get(12)).isNotDone();
        assertThat(page(calls.get(12)).batches()).hasSize(1);
        calls.forEach(call -> call.cancel(false));
        assertThat(feed.parkedCalls()).isZero();
    }

    @Test
    void laggingReplicaRepeatsNothing() {
        var call = feed.next("", 5);
        feed.skipTo(3);
        publish(5, "a", Payload.EMPTY);
        feed.reportProgress();
        assertThat(page(call)).isNull();
        publish(6, "a", Payload.EMPTY);
        assertThat(page(call).batches()).extracting(EventBatch::index).containsExactly(6L);
    }

    @Test
    void turnoverFailsOnlySubscribersThatMissedAnEvent() {
        var parked = feed.next("quiet", 0);
        for (int i = 1; i <= 2020; i++) {
            publish(i, "busy/" + i, i > 2000 ? MIB : Payload.EMPTY);
        }
        assertThat(page(parked)).isEqualTo(new EventPage(List.of(), 2004));
        publish(2021, "quiet", Payload.EMPTY);
        assertThat(page(feed.next("quiet", 0)).batches()).hasSize(1);
        assertThatThrownBy(() -> page(feed.next("busy/1999", 1998)))
                .hasCauseInstanceOf(SubscriberTooSlow.class);
        assertThatThrownBy(() -> page(feed.next("", 2012)))
                .hasCauseInstanceOf(SubscriberTooSlow.class);
        assertThat(page(feed.next("", 2013)).throughIndex()).isEqualTo(2014);
    }

    @Test
    void absentSubscriberSurvivesTheEvictionOfManySiblings() {
        feed.next("orders/100007/limits", 0).completeExceptionally(new TimeoutException());
        Payload data = Payload.wrap(new byte[1024]);
        for (int i = 1; i <= 20_000; i++) {
            publish(i, "orders/" + (100_000 + i) + "/status", data);
        }
        publish(20_001, "orders/100007/limits", data);
        assertThat(page(feed.next("orders/100007/limits", 0)).batches()).hasSize(1);
        assertThatThrownBy(() -> page(feed.next("orders/100007/", 0)))
                .hasCauseInstanceOf(SubscriberTooSlow.class);
    }

    @Test
    void busySubscriberSurvivesTheEvictionOfManySiblingsWhenAnotherCloses() {
        String prefix = "orders/100007/limits";
        var busy = feed.next(prefix, 0);
        publish(1, prefix, Payload.EMPTY);
        assertThat(page(busy).throughIndex()).isEqualTo(1);
        feed.applied(2);
        feed.next(prefix, 2).cancel(false);
        Payload data = Payload.wrap(new byte[1024]);
        for (int i = 3; i <= 20_000; i++) {
            publish(i, "orders/" + (100_000 + i) + "/status", data);
        }
        publish(20_001, prefix, data);
        assertThat(page(feed.next(prefix, 1)).batches()).hasSize(1);
    }

    @Test
    void prefixIsChargedOnlyBetweenTwoCalls() {
        var first = feed.next("a", 0);
        var overtaken = feed.next("b", 0);
        feed.applied(1);
        feed.reportProgress();
        overtaken.cancel(false);
        assertThat(page(first).throughIndex()).isEqualTo(1);
        assertThat(budget.usedBytes()).isPositive();
        feed.next("a", 1).cancel(false);
        assertThat(budget.usedBytes()).isZero();
    }

    @Test
    void progressTimerRunsOnlyAfterTheLogAdvances() {
        feed.applied(1);
        var call = feed.next("", 1);
        assertThat(timers).isEmpty();
        feed.applied(2);
        feed.applied(3);
        timers.remove().run();
        assertThat(page(call)).isEqualTo(new EventPage(List.of(), 3));
        assertThat(feed.next("", 3)).isNotDone();
        assertThat(timers).isEmpty();
    }

    @Test
    void restoreFailsACallThatItSkips() {
        var call = feed.next("", 2);
        feed.skipTo(3);
        assertThatThrownBy(() -> page(call)).hasCauseExactlyInstanceOf(EventsCompacted.class);
    }

    @Test
    void sinkIsUnusableOutsideApply() {
        assertThatThrownBy(() -> new EventCollector().publish("a", Payload.EMPTY))
                .hasMessageContaining("only during apply");
    }
}
