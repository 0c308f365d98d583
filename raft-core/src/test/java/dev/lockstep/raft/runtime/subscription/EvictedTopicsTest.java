package dev.lockstep.raft.runtime.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class EvictedTopicsTest {
    private final EvictedTopics evicted = new EvictedTopics(bytes -> {});
    private final List<String> topics = new ArrayList<>();
    private final Random random = new Random(1);

    private void evict(String topic) {
        topics.add(topic);
        evicted.add(
                new EventBatch(topics.size(), List.of(new PublishedEvent(topic, Payload.EMPTY))));
    }

    private String randomText(int maxLength) {
        StringBuilder text = new StringBuilder();
        for (int left = random.nextInt(maxLength + 1); left > 0; left--) {
            text.append("\0ab\uffff".charAt(random.nextInt(4)));
        }
        return text.toString();
    }

    private int lastIndexOf(String prefix) {
        int index = topics.size();
        while (index > 0 && !topics.get(index - 1).startsWith(prefix)) {
            index--;
        }
        return index;
    }

    @Test
    void mergingHidesNoEventAndKeepsTrackedPrefixesExact() {
        evicted.limitTo(0);
        List<String> tracked = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            tracked.add(randomText(5));
            evicted.track(tracked.get(i), 0);
        }
        for (int i = 0; i < 2000; i++) {
            evict(randomText(6) + randomText(1));
            String exact = tracked.get(i % tracked.size());
            assertThat(evicted.mayMatch(exact, lastIndexOf(exact))).isFalse();
            for (String prefix : List.of(exact, randomText(5))) {
                int last = lastIndexOf(prefix);
                assertThat(last == 0 || evicted.mayMatch(prefix, last - 1)).isTrue();
            }
        }
    }

    @Test
    void busyTopicsDoNotHideAnUntrackedPrefixBetweenThem() {
        String parent = "p".repeat(200);
        for (int i = 0; i < 5000; i++) {
            evict(parent + (i % 2 == 0 ? "/accounts/" : "/orders/") + random.nextLong());
        }
        assertThat(evicted.mayMatch(parent + "/billing/", 0)).isFalse();
        assertThat(evicted.mayMatch(parent + "/orders/", 4999)).isTrue();
    }

    @Test
    void shortBusyTopicsDoNotWidenTheRecordOfOthers() {
        for (int i = 1; i <= 20_000; i++) {
            evict(i % 1000 == 0 ? "m/6/config/" + "bcd".charAt(i % 3) : "s/" + random.nextLong());
        }
        for (String quiet : List.of("m/6/routes", "m/6/config/a", "m/6/config/e")) {
            assertThat(evicted.mayMatch(quiet, 0)).as(quiet).isFalse();
        }
        for (String key : List.of("m/6/config/b", "m/6/config/c", "m/6/config/d")) {
            assertThat(evicted.mayMatch(key, lastIndexOf(key) - 1)).as(key).isTrue();
        }
    }

    @Test
    void mergingHidesNoEventOfALongBurst() {
        evicted.limitTo(16 << 10);
        for (int i = 0; i < 5000; i++) {
            evict(randomText(8));
            if (i % 200 == 199) {
                for (int index = 0; index <= i; index++) {
                    assertThat(evicted.mayMatch(topics.get(index), index)).isTrue();
                }
            }
        }
    }

    @Test
    void prefixThatIsTrackedAfterAMergeIsExactFromThenOn() {
        evicted.limitTo(16 << 10);
        for (int round = 0; round < 200; round++) {
            String tracked = "m/" + random.nextInt(1000);
            int position = topics.size();
            evicted.track(tracked, position);
            for (int i = 0; i < 100; i++) {
                evict("m/" + random.nextInt(100_000));
            }
            int last = lastIndexOf(tracked);
            assertThat(evicted.mayMatch(tracked, position)).isEqualTo(last > position);
            assertThat(evicted.mayMatch(topics.getLast(), topics.size() - 1)).isTrue();
            evicted.untrack(tracked, position);
        }
        assertThat(evicted.mayMatch("n/", 0)).isFalse();
    }

    @Test
    void sizeIsBoundedHoweverManyTopicsAndPrefixesThereAre() {
        evicted.limitTo(8 << 10);
        for (int i = 0; i < 5000; i++) {
            evict("t" + random.nextLong());
            evicted.track("t" + random.nextLong(), i);
            assertThat(evicted.sizeBytes()).isLessThanOrEqualTo(56 << 10);
        }
    }
}
