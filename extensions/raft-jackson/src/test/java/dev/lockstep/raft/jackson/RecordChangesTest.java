package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** One test for each row of "Change a record" in docs/reference/json.md. */
class RecordChangesTest {
    enum Size {
        SMALL,
        LARGE
    }

    record Add(String item, int amount, Size size) {}

    private static final Add OLD = new Add("a", 5, Size.LARGE);

    private static <A, B> B convert(A value, Class<A> writer, Class<B> reader) {
        return JsonCodecs.of(reader).decode(JsonCodecs.of(writer).encode(value));
    }

    private static <T> void assertBothReleasesRead(Class<T> type, T value) {
        assertThat(convert(OLD, Add.class, type)).isEqualTo(value);
        assertThat(convert(value, type, Add.class)).isEqualTo(OLD);
    }

    private static <T> void assertOldReleaseRefuses(Class<T> type, T value, String message) {
        assertThatThrownBy(() -> convert(value, type, Add.class)).hasMessageContaining(message);
    }

    private static void assertNewReleaseRefuses(Class<?> type, String message) {
        assertThatThrownBy(() -> convert(OLD, Add.class, type)).hasMessageContaining(message);
    }

    interface Moved {
        record Add(Size size, int amount, String item) {}
    }

    @Test
    void moveATypeOrReorderComponents() {
        assertBothReleasesRead(Moved.Add.class, new Moved.Add(Size.LARGE, 5, "a"));
    }

    enum Volume {
        SMALL,
        @JsonProperty("LARGE")
        BIG
    }

    @JsonTypeName("Add")
    record Renamed(@JsonProperty("item") String product, int amount, Volume size) {}

    @Test
    void renameAndKeepTheStoredName() {
        assertBothReleasesRead(Renamed.class, new Renamed("a", 5, Volume.BIG));
    }

    @JsonTypeName("Add")
    record Extended(
            String item,
            int amount,
            Size size,
            long count,
            List<String> tags,
            Optional<String> note,
            @Nullable String owner) {}

    @Test
    void addAComponentThatCanBeEmpty() {
        assertBothReleasesRead(
                Extended.class,
                new Extended("a", 5, Size.LARGE, 0, List.of(), Optional.empty(), null));
        Extended used = new Extended("a", 5, Size.LARGE, 1, List.of("t"), Optional.of("n"), "o");
        assertThat(convert(used, Extended.class, Extended.class)).isEqualTo(used);
        assertOldReleaseRefuses(Extended.class, used, "has no component \"count\"");
    }

    sealed interface Change {
        record Add(String item, int amount, Size size) implements Change {}

        record Clear() implements Change {}
    }

    @Test
    void addATypeEvenToASingleRecord() {
        assertBothReleasesRead(Change.class, new Change.Add("a", 5, Size.LARGE));
        assertOldReleaseRefuses(Change.class, new Change.Clear(), "has no type \"Clear\"");
    }

    enum MoreSizes {
        SMALL,
        MEDIUM,
        LARGE
    }

    @JsonTypeName("Add")
    record Widened(Optional<String> item, long amount, MoreSizes size) {}

    @Test
    void addAConstant() {
        assertOldReleaseRefuses(
                Widened.class,
                new Widened(Optional.of("a"), 5, MoreSizes.MEDIUM),
                "has no constant \"MEDIUM\"");
    }

    @Test
    void widenAComponent() {
        assertBothReleasesRead(Widened.class, new Widened(Optional.of("a"), 5, MoreSizes.LARGE));
        assertOldReleaseRefuses(
                Widened.class,
                new Widened(Optional.of("a"), 1L << 40, MoreSizes.LARGE),
                "/Add/amount");
        assertOldReleaseRefuses(
                Widened.class, new Widened(Optional.empty(), 5, MoreSizes.LARGE), "is missing");
    }

    @JsonTypeName("Add")
    record Required(String item, int amount, Size size, String owner) {}

    @Test
    void addARequiredComponent() {
        assertNewReleaseRefuses(Required.class, "declare it as Optional");
    }

    @JsonTypeName("Add")
    record Removed(String item, Size size) {}

    record Put(String item, int amount, Size size) {}

    @Test
    void removeOrRenameWithoutTheStoredName() {
        assertNewReleaseRefuses(Removed.class, "has no component \"amount\"");
        assertNewReleaseRefuses(Put.class, "has no type \"Add\"");
    }

    @JsonTypeName("Add")
    record Retyped(String item, String amount, Size size) {}

    @Test
    void changeAComponentsType() {
        assertNewReleaseRefuses(Retyped.class, "expected String");
    }

    @JsonTypeName("Add")
    record Stricter(String item, int amount, Size size) {
        Stricter {
            if (amount > 3) {
                throw new IllegalArgumentException("too many");
            }
        }
    }

    @Test
    void validateMoreStrictly() {
        assertNewReleaseRefuses(Stricter.class, "too many");
    }

    enum Reversed {
        LARGE,
        SMALL
    }

    record Sizes(Set<Size> all) {}

    @JsonTypeName("Sizes")
    record ReversedSizes(Set<Reversed> all) {}

    @Test
    void reorderConstants() {
        assertThat(
                        convert(new Sizes(Set.of(Size.values())), Sizes.class, ReversedSizes.class)
                                .all())
                .containsExactly(Reversed.LARGE, Reversed.SMALL);
    }

    @SuppressWarnings("NullableOptional")
    record Ambiguous(@Nullable Optional<String> owner) {}

    @Test
    void nullableOptionalIsRefusedAtStart() {
        assertThatThrownBy(() -> JsonCodecs.of(Ambiguous.class))
                .hasMessageContainingAll("owner", "Remove @Nullable");
    }
}
