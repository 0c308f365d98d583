package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.CommandSchema;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class JsonCommandSchemaTest {
    enum OldSize {
        SMALL,
        @JsonAlias("BIG")
        LARGE
    }

    record OldLine(@JsonAlias("article") String item, int amount, Set<OldSize> sizes) {}

    @JsonTypeName("Order")
    record OldOrder(Map<String, OldLine> lines, List<OldOrder> parts) {}

    @JsonTypeName("Order")
    record RenamedOrder(
            List<RenamedOrder> parts, @JsonProperty("lines") Map<String, OldLine> positions) {}

    enum Size {
        SMALL,
        BIG,
        HUGE
    }

    record Line(Optional<String> article, long amount, Set<Size> sizes, boolean gift) {}

    sealed interface Change {}

    record Order(Map<String, Line> lines, List<Order> parts) implements Change {}

    record Cancel() implements Change {}

    private static CommandSchema schema(Class<?> type) {
        return JsonCodecs.of(type).commandSchema();
    }

    /** Returns the prediction for the old release, after comparing it with its real decoder. */
    private static String unsupportedPart(Change change) {
        Payload json = JsonCodecs.of(Change.class).encode(change);
        String part =
                schema(Change.class)
                        .checkFor(schema(OldOrder.class).description())
                        .unsupportedPart(json);
        Throwable failure = catchThrowable(() -> JsonCodecs.of(OldOrder.class).decode(json));
        assertThat(part == null).as("%s and %s", part, failure).isEqualTo(failure == null);
        return part;
    }

    private static Order nested(String article, long amount, Size size, boolean gift) {
        Line line = new Line(Optional.ofNullable(article), amount, Set.of(size), gift);
        return new Order(Map.of(), List.of(new Order(Map.of("a", line), List.of())));
    }

    @Test
    void commandThatUsesNothingNewPassesAlsoByAlias() {
        assertThat(unsupportedPart(nested("nail", Integer.MAX_VALUE, Size.BIG, false))).isNull();
        assertThat(unsupportedPart(nested("nail", 0, Size.SMALL, false))).isNull();
    }

    @Test
    void eachNewPartIsNamedWithItsPath() {
        String line = " at /Order/parts/0/lines/0/1";
        assertThat(unsupportedPart(new Cancel())).isEqualTo("the type \"Cancel\" at /Cancel");
        assertThat(unsupportedPart(nested("nail", 1, Size.BIG, true)))
                .isEqualTo("the component \"gift\"" + line + "/gift");
        assertThat(unsupportedPart(nested("nail", 1, Size.HUGE, false)))
                .isEqualTo("the constant \"HUGE\"" + line + "/sizes/0");
        assertThat(unsupportedPart(nested("nail", 1L << 31, Size.BIG, false)))
                .isEqualTo("a value that does not fit the type Integer" + line + "/amount");
        assertThat(unsupportedPart(nested(null, 1, Size.BIG, false)))
                .isEqualTo("the absence of the component \"article\"" + line);
    }

    @Test
    void descriptionIgnoresJavaNamesAndDeclarationOrder() {
        assertThat(schema(RenamedOrder.class).description())
                .isEqualTo(schema(OldOrder.class).description());
    }

    @Test
    void releasesAreRelatedByACommonCommandType() {
        assertThat(schema(Change.class).isRelated(schema(OldOrder.class).description())).isTrue();
        assertThat(schema(Change.class).isRelated(schema(Line.class).description())).isFalse();
    }

    @Test
    void descriptionOfAnotherFormatHasNoCheck() {
        for (String other :
                List.of("proto", "[\"json/2\"]", "[\"json/1\",[\"array\",\"v\",7,0]]")) {
            assertThat(schema(Change.class).checkFor(other)).as(other).isNull();
        }
    }
}
