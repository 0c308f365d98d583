package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class TextCodecTest {
    private static final String PAIR = Character.toString(0x1f600);

    @Test
    void halfOfAPairIsKeptAndSortsByCodePoint() {
        String high = PAIR.substring(0, 1);
        String low = PAIR.substring(1);
        List<String> sorted =
                List.of(
                        "a?",
                        "a" + high,
                        "a" + high + PAIR,
                        "a" + low + high,
                        "a\ufffd",
                        "a" + PAIR);

        List<byte[]> encoded =
                sorted.stream().map(text -> Table.STRING.encode(text).toByteArray()).toList();

        assertThat(encoded).isSortedAccordingTo(Arrays::compareUnsigned);
        assertThat(encoded)
                .map(bytes -> Table.STRING.decode(Payload.wrap(bytes)))
                .isEqualTo(sorted);
    }

    @Test
    void otherTextIsPlainUtf8() {
        assertThat(Table.STRING.encode("a?" + PAIR)).isEqualTo(Payload.of("a?" + PAIR));
    }
}
