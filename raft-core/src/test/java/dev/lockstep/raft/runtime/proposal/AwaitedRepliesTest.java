package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AwaitedRepliesTest {
    private static final class Sent extends AwaitedReplies.Request<Sent> {
        Sent(long id) {
            super(id);
        }
    }

    private final AwaitedReplies<Sent> awaited = new AwaitedReplies<>();

    @Test
    void behavesLikeAnOrderedMapForRepliesInAnyOrder() {
        Map<Long, Sent> expected = new LinkedHashMap<>();
        Random random = new Random(1);
        for (int step = 0; step < 20_000; step++) {
            long anyId = random.nextInt(16);
            long oldestId = expected.keySet().stream().findFirst().orElse(anyId);
            switch (random.nextInt(10)) {
                case 0 -> assertThat(awaited.get(anyId)).isSameAs(expected.get(anyId));
                case 1 -> assertThat(awaited.values()).containsExactlyElementsOf(expected.values());
                case 2, 3, 4, 5 -> {
                    long id = random.nextInt(4) == 0 ? anyId : oldestId;
                    assertThat(awaited.remove(id)).isEqualTo(expected.remove(id) != null);
                }
                default -> {
                    Sent sent = new Sent(anyId);
                    if (expected.putIfAbsent(anyId, sent) == null) {
                        awaited.add(sent);
                    }
                }
            }
            assertThat(awaited.size()).isEqualTo(expected.size());
        }
    }

    @Test
    void removedRequestDoesNotKeepLaterOnesReachable() {
        Sent first = new Sent(1);
        awaited.add(first);
        awaited.add(new Sent(2));

        awaited.remove(1);

        assertThat(first.next).isNull();
    }
}
