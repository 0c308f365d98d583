package dev.lockstep.examples.kv.value;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.util.HexFormat;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DumpFormatTest {
    /** Recorded from redis-server 7.0, like the other dumps. */
    private static final String COMPRESSED =
            "00c30f4190047261667472e0ff03e178070166740a001e65e7c3c35905b4";

    @ParameterizedTest
    @CsvSource({
        "abc,00036162630a00d9ac303d4172a2e2",
        "-5,00c0fb0a0049c4c6f4d7263f68",
        "300,00c12c010a00954261f265825c10",
        "-70000,00c290eefeff0a002875de7b13eb2800",
        "5000000000,000a353030303030303030300a0069a90fd57e0ff425"
    })
    void matchesRedis(String text, String hex) {
        Payload value = Payload.of(text);
        Payload dump = Payload.wrap(HexFormat.of().parseHex(hex));
        assertThat(DumpFormat.encode(value, Integers.parse(value))).isEqualTo(dump);
        assertThat(DumpFormat.hasValidFooter(dump)).isTrue();
        assertThat(DumpFormat.decode(dump, 100)).isEqualTo(value);
    }

    @ParameterizedTest
    @CsvSource({"0", "63", "64", "16383", "16384"})
    void lengthsRoundTrip(int size) {
        Payload value = Payload.of("x".repeat(size));
        assertThat(DumpFormat.decode(DumpFormat.encode(value, OptionalLong.empty()), size))
                .isEqualTo(value);
    }

    @Test
    void decompressesUpToTheLimit() {
        Payload dump = Payload.wrap(HexFormat.of().parseHex(COMPRESSED));
        assertThat(DumpFormat.decode(dump, 400)).isEqualTo(Payload.of("raft".repeat(100)));
        assertThat(DumpFormat.decode(dump, 399)).isNull();
    }

    @Test
    void corruptionIsDetectedAndNeverThrows() {
        for (int bit = 0; bit < COMPRESSED.length() * 4; bit++) {
            byte[] bytes = HexFormat.of().parseHex(COMPRESSED);
            bytes[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThat(DumpFormat.hasValidFooter(Payload.wrap(bytes))).isFalse();
            Payload value = DumpFormat.decode(Payload.wrap(bytes), 400);
            assertThat(value == null || value.size() <= 400).isTrue();
        }
    }
}
