package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.UntrustedInput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Compares the plain reader and writer with Jackson's parser and generator. */
class PlainDocumentTest {
    sealed interface Value {}

    enum Switch implements Value {
        ON
    }

    record Add(String item, int by, boolean ok) implements Value {}

    record Real(double d, BigDecimal b) implements Value {}

    record Maybe(Optional<Duration> o, @Nullable Long n) implements Value {}

    record Many(List<Value> of) implements Value {}

    record Keyed(Map<String, Long> m) implements Value {}

    record Odd(@JsonProperty("a\"") int a) implements Value {}

    private static final JsonFormat<Value> COMMANDS =
            new JsonFormat<>(Value.class, Purpose.REQUEST);
    private static final JsonFormat<Value> RESULTS = new JsonFormat<>(Value.class, Purpose.RESULT);
    private static final List<Value> PLAIN =
            List.of(
                    new Add("a/b", -10, true),
                    new Add("", 0, false),
                    new Real(-0.0, new BigDecimal("1.50")),
                    new Maybe(Optional.of(Duration.ZERO), 0L),
                    new Maybe(Optional.empty(), null),
                    new Many(List.of(Switch.ON, new Many(List.of()))));
    private static final List<Value> OTHERS =
            List.of(
                    new Real(Double.NaN, new BigDecimal("1E+999")),
                    new Keyed(Map.of("k", 1L)),
                    new Keyed(Map.of()),
                    new Add(null, Integer.MAX_VALUE, false),
                    new Odd(1));

    @Test
    void plainDocumentsNeedNoParserOrGenerator() {
        for (Value value : PLAIN) {
            Payload document = PlainWriter.write(COMMANDS.shape(), value, Purpose.REQUEST);
            assertThat(PlainReader.read(COMMANDS.shape(), document, Purpose.REQUEST))
                    .isEqualTo(value);
        }
    }

    @Test
    void valuesAreWrittenAsByTheGenerator() {
        PLAIN.forEach(PlainDocumentTest::compare);
        OTHERS.forEach(PlainDocumentTest::compare);
        for (char c = 0; c < 300; c++) {
            compare(new Add("a" + c, c, false));
        }
        compare(new Add("\ud83d\ude00\ud800", 1, true));
    }

    @Test
    void absentNullableListDiffersFromAnEmptyOne() {
        record Tags(@Nullable List<String> names) {}
        var format = new JsonFormat<>(Tags.class, Purpose.REQUEST);
        for (Tags tags : List.of(new Tags(null), new Tags(List.of()))) {
            assertThat(format.decode(format.encode(tags))).isEqualTo(tags);
        }
    }

    @Test
    void limitsAreThoseOfJackson() {
        compareNearLimits();
        UntrustedInput.validate(PlainDocumentTest::compareNearLimits);
    }

    private static void compareNearLimits() {
        for (Value value : List.of(Switch.ON, new Many(List.of()))) {
            for (int level = 0; level < 36; level++) {
                value = new Many(List.of(value));
                compare(value);
            }
        }
        for (int digits = 995; digits < 1005; digits++) {
            compare(new Real(0, new BigDecimal("1".repeat(digits))));
            compare(new Real(0, new BigDecimal("-0." + "1".repeat(digits))));
        }
    }

    @Test
    void editedDocumentsAreReadAsByTheParser() {
        List<Value> values = new ArrayList<>(PLAIN);
        values.addAll(OTHERS);
        for (Value value : values) {
            compareEdits(COMMANDS, RESULTS.encode(value).asString());
        }
        compareEdits(new JsonFormat<>(Double.class, Purpose.RESULT), "-0");
        compareEdits(new JsonFormat<>(Long.class, Purpose.RESULT), "10");
        compareEdits(new JsonFormat<>(Boolean.class, Purpose.RESULT), "false");
    }

    private static void compareEdits(JsonFormat<?> format, String document) {
        for (int i = 0; i <= document.length(); i++) {
            String before = document.substring(0, i);
            String after = document.substring(Math.min(i + 1, document.length()));
            compareReads(format, Payload.of(before));
            compareReads(format, Payload.of(before + after));
            for (char c : "{}[]\",:\\-+.09e \n\0é".toCharArray()) {
                compareReads(format, Payload.of(before + c + after));
                compareReads(format, Payload.of(before + c + document.substring(i)));
            }
        }
    }

    private static void compare(Value value) {
        for (JsonFormat<Value> format : List.of(COMMANDS, RESULTS)) {
            Object generated =
                    outcome(
                            () -> {
                                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                                format.write(value, bytes);
                                return Payload.wrap(bytes.toByteArray());
                            });
            assertThat(outcome(() -> format.encode(value))).as("%s", value).isEqualTo(generated);
            compareReads(format, RESULTS.encode(value));
        }
    }

    private static void compareReads(JsonFormat<?> format, Payload document) {
        assertThat(outcome(() -> format.decode(document)))
                .as(document::asString)
                .isEqualTo(
                        outcome(
                                () ->
                                        format.read(
                                                new ByteArrayInputStream(document.toByteArray()))));
    }

    private static Object outcome(Callable<?> call) {
        try {
            return call.call();
        } catch (Exception e) {
            return e.getMessage();
        }
    }
}
