package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Results that differ between two releases, in the codecs and in the upgrade check. */
@SuppressWarnings("SameNameButDifferent") // releases share their stored names
class ResultChangesTest {
    interface First {
        enum Zone {
            STALLS
        }

        record Seat(int number, Zone zone) {}

        sealed interface Result {}

        record Sold(List<Seat> seats, Map<String, Seat> byName, Set<Seat> free) implements Result {}
    }

    interface Component {
        record Seat(int number, First.Zone zone, Optional<Constant.Zone> view) {}

        record Sold(
                List<Seat> seats,
                Map<String, Seat> byName,
                Set<Seat> free,
                @DefaultsTo("0") Long left) {}
    }

    interface Constant {
        enum Zone {
            STALLS,
            BALCONY
        }

        record Seat(int number, Zone zone) {}

        record Sold(List<Seat> seats, Map<String, Seat> byName, Set<Seat> free) {}
    }

    interface Subtype {
        sealed interface Result {}

        record Sold(List<First.Seat> seats, Map<String, First.Seat> byName, Set<First.Seat> free)
                implements Result {}

        record Waiting() implements Result {}
    }

    interface Required {
        record Sold(
                List<First.Seat> seats,
                Map<String, First.Seat> byName,
                Set<First.Seat> free,
                String note) {}
    }

    interface Cents {
        record Balance(long cents) {}
    }

    interface Amount {
        record Balance(@JsonAlias("cents") long amount) {}
    }

    record State(long calls) {}

    private static final class Fixed<R> extends JsonStateMachine<State, String, String, R> {
        private final Release<R> release;

        Fixed(Release<R> release) {
            super(release.codecs(), State.class, new State(0));
            this.release = release;
        }

        @Override
        protected R apply(String command, Command entry, EventSink events) {
            setState(new State(state().calls() + 1));
            return release.ofCommand();
        }

        @Override
        protected R read(String query) {
            return release.ofQuery();
        }
    }

    private record Release<R>(Class<R> type, R ofCommand, R ofQuery)
            implements Supplier<StateMachine> {
        Release(Class<R> type, R result) {
            this(type, result, result);
        }

        Codecs<String, String, R> codecs() {
            return JsonCodecs.of(String.class, String.class, type);
        }

        @Override
        public StateMachine get() {
            return new Fixed<>(this);
        }

        UpgradeCheck<String, String> check() {
            return UpgradeCheck.of(this, codecs()).commands("sell").queries("show");
        }
    }

    private static final First.Sold EMPTY = new First.Sold(List.of(), Map.of(), Set.of());
    private static final Release<First.Result> FIRST = new Release<>(First.Result.class, EMPTY);
    private static final Release<Component.Sold> COMPONENT =
            new Release<>(
                    Component.Sold.class, new Component.Sold(List.of(), Map.of(), Set.of(), 9L));
    private static final Release<Constant.Sold> CONSTANT =
            new Release<>(
                    Constant.Sold.class,
                    new Constant.Sold(
                            List.of(new Constant.Seat(1, Constant.Zone.BALCONY)),
                            Map.of(),
                            Set.of()),
                    new Constant.Sold(List.of(), Map.of(), Set.of()));
    private static final Subtype.Sold UNCHANGED = new Subtype.Sold(List.of(), Map.of(), Set.of());
    private static final Release<Subtype.Result> UNUSED_SUBTYPE =
            new Release<>(Subtype.Result.class, UNCHANGED);

    @TempDir Path recordings;

    private static List<String> warnings(Runnable check) {
        try (LoggedLines lines = new LoggedLines(UpgradeCheck.class, Level.WARN)) {
            check.run();
            return lines.messages();
        }
    }

    @Test
    void renamedComponentCannotBeDecodedAndIsReported() {
        var previous = new Release<>(Cents.Balance.class, new Cents.Balance(500));
        var next = new Release<>(Amount.Balance.class, new Amount.Balance(500));
        Payload zero = next.codecs().results().encode(new Amount.Balance(0));

        assertThatThrownBy(() -> previous.codecs().results().decode(zero))
                .hasMessageContaining("@JsonProperty");
        assertThatThrownBy(() -> next.check().rollFrom(previous))
                .hasMessageContainingAll("the previous release cannot decode", "cents");
        previous.check().record(recordings, "1");
        assertThat(warnings(() -> next.check().allowResultChange().verify(recordings)))
                .anyMatch(line -> line.contains("no longer has the component /Balance/cents"));
    }

    @Test
    void rowsOfAResultCodecSkipNothingAndStoreNoZeros() {
        Codec<Cents.Balance> rows = new JsonFormat<>(Cents.Balance.class, Purpose.RESULT).forRows();

        assertThat(rows.encode(new Cents.Balance(0)).asString()).isEqualTo("{\"Balance\":{}}");
        assertThatThrownBy(() -> rows.decode(Payload.of("{\"Balance\":{\"amount\":5}}")))
                .hasMessageContaining("amount");
    }

    @Test
    void zeroBesideANewComponentAndNullBesideAnAddedNullableAreDecoded() {
        record Old(long price, String note) {}
        @JsonTypeName("Old")
        record Next(long price, @Nullable String note, @DefaultsTo("0") Integer added) {}
        Codec<Old> old = JsonCodecs.of(String.class, String.class, Old.class).results();
        Codec<Next> next = JsonCodecs.of(String.class, String.class, Next.class).results();

        assertThat(old.decode(next.encode(new Next(0, null, 7)))).isEqualTo(new Old(0, null));
        assertThat(next.decode(old.encode(new Old(0, null)))).isEqualTo(new Next(0, null, 0));
    }

    @Test
    void unknownComponentsAreSkippedAtAnyDepth() {
        var seat = new Component.Seat(4, First.Zone.STALLS, Optional.of(Constant.Zone.BALCONY));
        Payload newer =
                COMPONENT
                        .codecs()
                        .results()
                        .encode(
                                new Component.Sold(
                                        List.of(seat), Map.of("ann", seat), Set.of(seat), 9L));
        var known = new First.Seat(4, First.Zone.STALLS);
        var expected = new First.Sold(List.of(known), Map.of("ann", known), Set.of(known));

        assertThat(FIRST.codecs().results().decode(newer)).isEqualTo(expected);
        assertThat(JsonCodecs.ofEvents(First.Result.class).decode(newer)).isEqualTo(expected);
        assertThatThrownBy(() -> JsonCodecs.of(First.Result.class).decode(newer))
                .hasMessageContaining("has no component \"view\"");
    }

    @Test
    void skippedValueMayHaveAnyShapeButMustBeWellFormed() {
        Codec<First.Result> results = JsonCodecs.ofEvents(First.Result.class);
        for (String value : List.of("null", "1.5", "\"}\"", "[[1],{}]", "{\"seats\":[7]}")) {
            assertThat(results.decode(Payload.of("{\"Sold\":{\"a\":" + value + ",\"z\":1}}")))
                    .isEqualTo(EMPTY);
        }
        for (String rest : List.of("", "[1", "[1}}", "}}")) {
            assertThatThrownBy(() -> results.decode(Payload.of("{\"Sold\":{\"a\":" + rest)))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void elementsThatDifferOnlyInASkippedComponentAreNotMerged() {
        Set<Component.Seat> free =
                Set.of(
                        new Component.Seat(4, First.Zone.STALLS, Optional.empty()),
                        new Component.Seat(
                                4, First.Zone.STALLS, Optional.of(Constant.Zone.STALLS)));
        Payload newer =
                COMPONENT
                        .codecs()
                        .results()
                        .encode(new Component.Sold(List.of(), Map.of(), free, 0L));
        assertThatThrownBy(() -> FIRST.codecs().results().decode(newer))
                .hasMessageContaining("the same key twice");
    }

    @Test
    void newComponentPassesWithoutAWarning() {
        FIRST.check().record(recordings, "1");
        var check = COMPONENT.check().allowResultChange();
        assertThat(warnings(() -> check.rollFrom(FIRST, FIRST.codecs()))).isEmpty();
        assertThat(warnings(() -> check.verify(recordings))).isEmpty();
    }

    @Test
    void returnedConstantFailsWithOrWithoutThePreviousCodecs() {
        var check = CONSTANT.check().allowResultChange();
        assertThatThrownBy(() -> check.rollFrom(FIRST))
                .hasMessageContainingAll(
                        "the previous release cannot decode",
                        "BALCONY",
                        "first deploy a release that declares it");
        assertThatThrownBy(() -> check.rollFrom(FIRST, FIRST.codecs()))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("upgrading n1: the previous release cannot decode");
        assertThatThrownBy(() -> CONSTANT.check().rollFrom(FIRST))
                .hasMessageContaining("the previous release cannot decode");
    }

    @Test
    void subtypeInTheResultOfAQueryIsFoundWithUntypedSamples() {
        var next = new Release<>(Subtype.Result.class, UNCHANGED, new Subtype.Waiting());
        Payload sample = next.codecs().commands().encode("sell");
        var check = UpgradeCheck.of(next).commands(sample).queries(sample).allowResultChange();
        assertThatThrownBy(() -> check.rollFrom(FIRST))
                .hasMessageContainingAll(
                        "the previous release cannot decode", "of query", "no type \"Waiting\"");
    }

    @Test
    void subtypeThatNoSampleReturnsIsOnlyAWarning() {
        assertThat(warnings(() -> UNUSED_SUBTYPE.check().rollFrom(FIRST, FIRST.codecs())))
                .singleElement()
                .asString()
                .contains("the new subtype \"Waiting\" in a result.");
    }

    @Test
    void requiredComponentIsReportedForTheNextRelease() {
        var next =
                new Release<>(
                        Required.Sold.class,
                        new Required.Sold(List.of(), Map.of(), Set.of(), "hello"));
        assertThatThrownBy(() -> next.check().allowResultChange().rollFrom(FIRST))
                .hasMessageContainingAll("the next release cannot decode", "\"note\"", "Optional");
    }

    @Test
    void verifyWarnsUntilARecordedReleaseKnowsTheAddition() {
        FIRST.check().record(recordings, "1");
        assertThat(warnings(() -> CONSTANT.check().allowResultChange().verify(recordings)))
                .singleElement()
                .asString()
                .contains("the new constant \"BALCONY\" in a result at /Sold/seats/zone");
        assertThat(warnings(() -> UNUSED_SUBTYPE.check().verify(recordings)))
                .singleElement()
                .asString()
                .contains("the new subtype \"Waiting\"");
        UNUSED_SUBTYPE.check().record(recordings, "2");
        assertThat(warnings(() -> UNUSED_SUBTYPE.check().verify(recordings))).isEmpty();
    }

    @Test
    void skippingDoesNotHideARemovedComponent() {
        assertThatThrownBy(() -> FIRST.check().rollFrom(COMPONENT))
                .hasMessageContainingAll("has a different result", "allowResultChange()");
        COMPONENT.check().record(recordings, "1");
        assertThatThrownBy(() -> FIRST.check().allowFormatChange("1").verify(recordings))
                .hasMessageContaining("has no component \"left\"");
    }
}
