package dev.lockstep.raft.runtime.subscription;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.EventBatch;
import dev.lockstep.raft.model.EventPage;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PublishedEvent;
import dev.lockstep.raft.model.SubscriberTooSlow;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the pages with a plain scan of all events, whether they are scanned or looked up. */
class EventBufferTest {
    private final EventBuffer buffer =
            new EventBuffer(GroupId.of("g"), new EventMemory(new MemoryBudget(256 << 20)));
    private final List<EventBatch> published = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void pageHasExactlyTheMatchingEventsUnlessOneWasEvicted(int seed) {
        Random random = new Random(seed);
        long index = 0;
        int served = 0;
        for (int round = 0; round < 400; round++) {
            for (int left = random.nextInt(20); left >= 0; left--) {
                index += 1 + random.nextInt(3);
                publish(index, random.nextInt(40) == 0 ? 300 : 1, random);
            }
            if (random.nextInt(50) == 0) {
                buffer.shrinkTo(buffer.sizeBytes() / 2);
            }
            String prefix = topic(random).substring(0, random.nextInt(4));
            long afterIndex = Math.max(0, index - random.nextLong(1L << random.nextInt(12)));
            long appliedIndex = index - random.nextInt(3);
            try {
                EventPage page = buffer.read(prefix, afterIndex, appliedIndex);
                assertThat(page.batches()).isEqualTo(scan(prefix, afterIndex, page.throughIndex()));
                assertThat(page.batches().isEmpty() ? page.throughIndex() : appliedIndex)
                        .isGreaterThanOrEqualTo(appliedIndex);
                served++;
            } catch (SubscriberTooSlow evicted) {
                assertThat(scan(prefix, afterIndex, index)).isNotEmpty();
            }
        }
        assertThat(served).isGreaterThan(300);
    }

    private void publish(long index, int events, Random random) {
        Payload data = Payload.wrap(new byte[random.nextInt(500)]);
        EventBatch batch =
                new EventBatch(
                        index,
                        Stream.generate(() -> new PublishedEvent(topic(random), data))
                                .limit(events)
                                .toList());
        published.add(batch);
        buffer.add(batch, false);
    }

    private static String topic(Random random) {
        return Integer.toString(100 + random.nextInt(900));
    }

    private List<EventBatch> scan(String prefix, long afterIndex, long throughIndex) {
        return published.stream()
                .filter(batch -> batch.index() > afterIndex && batch.index() <= throughIndex)
                .map(
                        batch ->
                                new EventBatch(
                                        batch.index(),
                                        batch.events().stream()
                                                .filter(event -> event.topic().startsWith(prefix))
                                                .toList()))
                .filter(batch -> !batch.events().isEmpty())
                .toList();
    }
}
