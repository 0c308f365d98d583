package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyCodecTest {
    private enum Level {
        LOW,
        HIGH {}
    }

    private record Inner(short small, Byte tiny) {}

    private record All(
            String text,
            long big,
            Payload bytes,
            int number,
            Inner inner,
            boolean flag,
            double real,
            UUID id,
            Instant time,
            LocalDate date,
            Level level) {}

    private record Text(String value) {}

    private record Whole(long value) {}

    static final Comparator<String> BY_CODE_POINT =
            Comparator.comparing(text -> text.codePoints().toArray(), Arrays::compare);

    private static final Comparator<All> ORDER =
            Comparator.comparing(All::text, BY_CODE_POINT)
                    .thenComparingLong(All::big)
                    .thenComparing(key -> key.bytes().toByteArray(), Arrays::compareUnsigned)
                    .thenComparingInt(All::number)
                    .thenComparingInt(key -> key.inner().small())
                    .thenComparingInt(key -> key.inner().tiny())
                    .thenComparing(All::flag)
                    .thenComparingDouble(All::real)
                    .thenComparing(key -> key.id().toString())
                    .thenComparing(All::time)
                    .thenComparing(All::date)
                    .thenComparing(All::level);

    private static final Codec<All> ALL = Table.keyOf(All.class);
    private static final HexFormat HEX = HexFormat.of();

    private static <K extends Record> void assertBytes(Class<K> type, K key, String hex) {
        Codec<K> codec = Table.keyOf(type);
        byte[] bytes = HEX.parseHex(hex.replace(" ", ""));
        assertThat(codec.encode(key).toByteArray()).inHexadecimal().isEqualTo(bytes);
        assertThat(codec.decode(Payload.wrap(bytes))).isEqualTo(key);
    }

    @Test
    void bytesNeverChange() {
        assertBytes(
                All.class,
                new All(
                        "a",
                        300,
                        Payload.wrap(new byte[] {0, 1, 2, -1}),
                        -1,
                        new Inner((short) 0, (byte) 7),
                        true,
                        1.0,
                        new UUID(1, -2),
                        Instant.ofEpochSecond(2, 3),
                        LocalDate.ofEpochDay(-2),
                        Level.HIGH),
                "026100 16012c 010101010202ff00 13fe 14 1507 27 21bff0000000000000"
                        + " 300000000000000001fffffffffffffffe 4215021503 4113fd 401501");
        record Rest(boolean flag, double negative, double nan) {}
        assertBytes(
                Rest.class,
                new Rest(false, -1.0, Double.longBitsToDouble(-1)),
                "26 21400fffffffffffff 21fff8000000000000");
        assertBytes(
                Text.class,
                new Text("\0\1é€\ud83d\ude00\ud800"),
                "02 0101 0102 c3a9 e282ac f09f9880 eda080 00");
    }

    @ParameterizedTest
    @CsvSource({
        "-9223372036854775808, 0c7fffffffffffffff",
        "-256, 12feff",
        "-255, 1300",
        "255, 15ff",
        "256, 160100",
        "9223372036854775807, 1c7fffffffffffffff"
    })
    void integersTakeTheBytesThatTheyNeed(long value, String hex) {
        assertBytes(Whole.class, new Whole(value), hex);
    }

    @Test
    void arrayIsStoredLikeAPayload() {
        @SuppressWarnings("ArrayRecordComponent")
        record Blob(byte[] value) {}
        Codec<Blob> codec = Table.keyOf(Blob.class);
        Payload encoded = codec.encode(new Blob(new byte[] {0, 9}));
        assertThat(HEX.formatHex(encoded.toByteArray())).isEqualTo("0101010900");
        assertThat(codec.decode(encoded).value()).containsExactly(0, 9);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void bytesSortLikeComponentsAndDecode(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 5000; i++) {
            // The keys share their leading components, so that each one gets to decide.
            long shared = random.nextLong();
            int equal = random.nextInt(13);
            All one = key(new Random(shared), equal, random);
            All other = key(new Random(shared), equal, random);
            int order =
                    Arrays.compareUnsigned(
                            ALL.encode(one).toByteArray(), ALL.encode(other).toByteArray());
            assertThat(Integer.signum(order))
                    .as("%s and %s", one, other)
                    .isEqualTo(Integer.signum(ORDER.compare(one, other)));
            assertThat(ALL.decode(ALL.encode(one))).isEqualTo(one);
        }
    }

    @Test
    void changedBytesAreRefusedOrAreAnotherKey() {
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 10_000; i++) {
            byte[] bytes = ALL.encode(key(random, 0, random)).toByteArray();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                assertThat(ALL.encode(ALL.decode(Payload.wrap(bytes))).toByteArray())
                        .isEqualTo(bytes);
            } catch (KeyCodec.UnreadableKeyException e) {
                refused++;
            }
        }
        assertThat(refused).isBetween(1000, 9000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0261", "02610014", "02010300", "02c08000", "02eda080edb08000"})
    void malformedTextIsRefused(String hex) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Table.keyOf(Text.class).decode(Payload.wrap(HEX.parseHex(hex))))
                .withMessageContaining("not a key of the type");
    }

    @Test
    void unsuitableRecordsAreRefused() {
        record Tags(List<String> tags) {}
        record Outer(Tags inner) {}
        record Chain(long id, Chain next) {}
        record Empty() {}
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Table.keyOf(Outer.class))
                .withMessageContaining("Outer.inner.tags, which has the type java.util.List");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Table.keyOf(Chain.class))
                .withMessageContaining("contains itself");
        for (Class<? extends Record> type : List.of(Empty.class, Record.class)) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Table.keyOf(type))
                    .withMessageContaining("needs a record with components");
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Table.keyOf(Text.class).encode(new Text(null)))
                .withMessageContaining("Text.value is null");
    }

    @Test
    void keyThatItsRecordRejectsIsUnreadableButAnErrorPassesThrough() {
        record Checked(long value) {
            Checked {
                if (value == 1) {
                    throw new IllegalStateException("rejected");
                }
                if (value == 2) {
                    throw new LinkageError("missing class");
                }
            }
        }
        Codec<Checked> codec = Table.keyOf(Checked.class);
        Codec<Whole> unchecked = Table.keyOf(Whole.class);

        assertThat(codec.decode(unchecked.encode(new Whole(0)))).isEqualTo(new Checked(0));
        assertThatThrownBy(() -> codec.decode(unchecked.encode(new Whole(1))))
                .isInstanceOf(KeyCodec.UnreadableKeyException.class)
                .hasMessageContaining("Checked threw java.lang.IllegalStateException: rejected");
        assertThatThrownBy(() -> codec.decode(unchecked.encode(new Whole(2))))
                .isInstanceOf(LinkageError.class);
    }

    private static All key(Random shared, int equal, Random own) {
        Random[] r =
                IntStream.range(0, 12)
                        .mapToObj(i -> i < equal ? shared : own)
                        .toArray(Random[]::new);
        return new All(
                text(r[0]),
                number(r[1]),
                bytes(r[2]),
                (int) number(r[3]),
                new Inner((short) number(r[4]), (byte) number(r[5])),
                r[6].nextBoolean(),
                real(r[7]),
                new UUID(number(r[8]), number(r[8])),
                Instant.ofEpochSecond(
                        number(r[9]) >> 9, r[9].nextInt(1_000_000_000) >> r[9].nextInt(30)),
                LocalDate.ofEpochDay(number(r[10]) >> 25),
                Level.values()[r[11].nextInt(2)]);
    }

    private static String text(Random random) {
        String units = "\0\1\2a\u007f\u0080\u07ff\u0800\ud7ff\ud800\udbff\udc00\udfff\ue000\uffff";
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(4), 0, units.length())
                .forEach(i -> text.append(units.charAt(i)));
        return text.toString();
    }

    private static Payload bytes(Random random) {
        byte[] bytes = new byte[random.nextInt(4)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) random.nextInt(-2, 3);
        }
        return Payload.wrap(bytes);
    }

    /** Returns numbers of every length, and often one beside a power of two. */
    private static long number(Random random) {
        return random.nextBoolean()
                ? random.nextLong() >> random.nextInt(64)
                : ((random.nextBoolean() ? 1L : -1L) << random.nextInt(64)) + random.nextInt(-1, 2);
    }

    private static double real(Random random) {
        double[] special = {0.0, -0.0, Double.NaN, 1 / 0.0, -1 / 0.0};
        return random.nextBoolean()
                ? special[random.nextInt(special.length)]
                : Double.longBitsToDouble(random.nextLong());
    }
}
