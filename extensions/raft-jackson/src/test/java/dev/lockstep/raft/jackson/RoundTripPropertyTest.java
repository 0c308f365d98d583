package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Whatever a codec or a snapshot has written can be read. */
class RoundTripPropertyTest {
    record Numbers(BigDecimal decimal, BigInteger integer, double real, float single) {}

    record Times(
            Instant a,
            Duration b,
            LocalDateTime c,
            OffsetDateTime d,
            ZonedDateTime e,
            YearMonth f) {}

    record Row(
            Numbers numbers,
            Times times,
            char letter,
            Map<String, BigDecimal> byText,
            Set<BigInteger> keys) {}

    @SuppressWarnings("unchecked") // records are final
    private static <T extends Record> void assertRoundTrip(T value) throws IOException {
        Class<T> type = (Class<T>) value.getClass();
        Codecs<T, T, T> codecs = JsonCodecs.of(type, type, type);
        for (Codec<T> codec : List.of(JsonCodecs.of(type), codecs.commands(), codecs.results())) {
            assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
        }
        assertThat(StateHolder.of(value).restart().state()).isEqualTo(value);
    }

    private static long oneOf(Random random, long... options) {
        return options[random.nextInt(options.length)];
    }

    private static long between(Random random, long min, long max) {
        return oneOf(random, min, min + 1, Math.max(min, -1), 0, max, random.nextLong(min, max));
    }

    private static BigInteger integer(Random random) {
        // 3,322 bits are 1,000 digits.
        int bits = (int) oneOf(random, 0, 64, random.nextInt(3310, 3335), 20_000);
        BigInteger value = new BigInteger(bits, random);
        return random.nextBoolean() ? value : value.negate();
    }

    private static BigDecimal decimal(Random random) {
        long any = between(random, Integer.MIN_VALUE, Integer.MAX_VALUE);
        return new BigDecimal(integer(random), (int) oneOf(random, 1000, 1001, -1001, any, any));
    }

    private static char letter(Random random) {
        return (char)
                oneOf(random, 0, '"', '\\', ' ', '\t', 0xd800, 0xdc00, 0xfeff, random.nextInt());
    }

    private static String text(Random random) {
        StringBuilder text = new StringBuilder();
        for (long left = oneOf(random, 0, 1, 2, 3, 20, 9000); left > 0; left--) {
            text.append(letter(random));
        }
        return text.toString();
    }

    private static Times times(Random random) {
        long nanos = between(random, 0, 999_999_999);
        long day = between(random, LocalDate.MIN.toEpochDay(), LocalDate.MAX.toEpochDay());
        LocalDateTime local = LocalDate.ofEpochDay(day).atStartOfDay().plusNanos(nanos);
        ZoneOffset offset = ZoneOffset.ofTotalSeconds((int) between(random, -64_800, 64_800));
        long second = between(random, Instant.MIN.getEpochSecond(), Instant.MAX.getEpochSecond());
        return new Times(
                Instant.ofEpochSecond(second, nanos),
                Duration.ofSeconds(between(random, Long.MIN_VALUE, Long.MAX_VALUE), nanos),
                local,
                local.atOffset(offset),
                local.atZone(offset),
                YearMonth.from(local));
    }

    @Test
    void valuesAroundEveryLimitAreRead() {
        int seeds = Boolean.getBoolean("lockstep.ci") ? 150 : 30;
        for (long seed = 0; seed < seeds; seed++) {
            Random random = new Random(seed * 0x9E3779B97F4A7C15L);
            Numbers numbers =
                    new Numbers(
                            decimal(random),
                            integer(random),
                            Double.longBitsToDouble(random.nextLong()),
                            Float.intBitsToFloat(random.nextInt()));
            try {
                assertRoundTrip(numbers);
                assertRoundTrip(
                        new Row(
                                numbers,
                                times(random),
                                letter(random),
                                Map.of(text(random), decimal(random)),
                                new HashSet<>(Set.of(integer(random)))));
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    @Test
    void documentBeyondTheDefaultsOfJacksonIsRead() {
        Codec<String> codec = JsonCodecs.of(String.class);
        assertThat(codec.decode(codec.encode("\n" + "a".repeat(20_000_000))).length())
                .isEqualTo(20_000_001);
    }

    private static final String N60 =
            "abcdefghijabcdefghijabcdefghijabcdefghijabcdefghijabcdefghij";
    private static final String N600 = N60 + N60 + N60 + N60 + N60 + N60 + N60 + N60 + N60 + N60;
    private static final String N6K =
            N600 + N600 + N600 + N600 + N600 + N600 + N600 + N600 + N600 + N600;
    private static final String N54K = N6K + N6K + N6K + N6K + N6K + N6K + N6K + N6K + N6K;

    @Test
    void longNameIsRead() throws IOException {
        record Named(@JsonProperty(N54K) String text) {}
        assertRoundTrip(new Named("é"));
    }

    @Test
    void nameWithEscapesIsRead() throws IOException {
        record Named(
                @JsonProperty("é\"\0😀") int a,
                @JsonProperty("\0a") int b,
                @JsonProperty("a") int c) {}
        assertRoundTrip(new Named(1, 2, 3));
    }

    record Chain(Optional<Chain> next, List<Integer> last) {}

    /** Compiled frames are larger than interpreted ones, especially once an error path has run. */
    @Test
    void deepestStateFitsTheStackAfterAnErrorAndAWarmUp() {
        Codec<Chain> codec = new JsonFormat<>(Chain.class, Purpose.STATE);
        assertThatThrownBy(() -> codec.decode(Payload.of("1")))
                .hasMessageContaining("expected START_OBJECT but found VALUE_NUMBER_INT");
        Chain chain = new Chain(Optional.empty(), List.of());
        for (int depth = 2; depth < 1000; depth++) { // the last list is a level too
            chain = new Chain(Optional.of(chain), List.of());
        }
        Payload deepest = codec.encode(chain);

        for (int round = 0; round < 4; round++) {
            assertThat(codec.encode(codec.decode(deepest))).isEqualTo(deepest);
        }
    }

    @Test
    void deepestDocumentThatIsWrittenIsRead() {
        for (Purpose purpose : Purpose.values()) {
            for (List<Integer> last : List.of(List.<Integer>of(), List.of(1))) {
                Codec<Chain> codec = new JsonFormat<>(Chain.class, purpose);
                Chain chain = new Chain(Optional.empty(), last);
                boolean writesEmptyList = purpose == Purpose.RESULT || purpose == Purpose.STATE;
                int lists = writesEmptyList ? 1 : last.size();
                for (int depth = (purpose == Purpose.STATE ? 1 : 2) + lists;
                        depth < (purpose == Purpose.REQUEST ? 100 : 1000);
                        depth++) {
                    chain = new Chain(Optional.of(chain), List.of());
                }
                Payload deepest = codec.encode(chain);
                assertThat(codec.encode(codec.decode(deepest))).isEqualTo(deepest);
                Chain deeper = new Chain(Optional.of(chain), List.of());
                assertThatThrownBy(() -> codec.encode(deeper))
                        .hasMessageContaining("nesting depth");
            }
        }
    }

    @Test
    @SuppressWarnings("ArrayRecordComponent") // the keys must differ by identity alone
    void keysThatDifferOnlyInTheIdentityOfAnArrayAreRead() {
        record Blob(byte[] bytes) {}
        record Blobs(Set<Blob> set, Map<Blob, Integer> map) {}
        Blob first = new Blob(new byte[1]);
        Map<Blob, Integer> map = Map.of(first, 1, new Blob(new byte[1]), 2);
        Codec<Blobs> codec = JsonCodecs.of(Blobs.class);
        Blobs read = codec.decode(codec.encode(new Blobs(map.keySet(), map)));
        assertThat(read.set()).hasSize(2);
        assertThat(read.map().values()).containsExactly(1, 2);
    }
}
