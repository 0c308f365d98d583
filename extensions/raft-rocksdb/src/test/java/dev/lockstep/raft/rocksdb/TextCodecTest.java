package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import org.junit.jupiter.api.Test;

class TextCodecTest {
    private static final String PAIR = Character.toString(0x1f600);

    @Test
    void onlyHalfOfAPairCountsAsUnpaired() {
        assertThat(TextCodec.hasUnpairedSurrogate("a?" + PAIR)).isFalse();
        assertThat(TextCodec.hasUnpairedSurrogate(PAIR + PAIR.charAt(0))).isTrue();
        assertThat(TextCodec.hasUnpairedSurrogate(PAIR.charAt(1) + "a")).isTrue();
    }

    @Test
    void bytesStayThoseOfEarlierReleases() {
        assertThat(Table.STRING.encode("a" + PAIR.charAt(0))).isEqualTo(Payload.of("a?"));
        assertThat(Table.STRING.decode(Table.STRING.encode(PAIR))).isEqualTo(PAIR);
    }
}
