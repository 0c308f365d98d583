package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedCommand;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Generic records, sequenced collections, and constructors that do more than assign. */
class OrdinaryTypesTest {
    sealed interface Value {}

    record Flag(String key) implements Value {}

    record Page<T>(List<? extends T> items, Optional<T> next) {}

    sealed interface Outcome<T extends Value> {}

    record Done<V extends Value>(V value) implements Outcome<V> {}

    record Failed<T extends Value>(String why) implements Outcome<T> {}

    sealed interface Reply<T> {}

    record Many<E>(List<E> all) implements Reply<List<E>> {}

    record Holder(
            Page<Flag> flags, Page<Long> numbers, Outcome<Flag> last, Reply<List<Integer>> reply) {}

    record Put(String key) implements TypedCommand<Outcome<Flag>> {}

    @Test
    void genericTypesAreStoredWithTheirArguments() throws IOException {
        Holder holder =
                new Holder(
                        new Page<>(List.of(new Flag("a")), Optional.empty()),
                        new Page<>(List.of(1L), Optional.of(2L)),
                        new Done<>(new Flag("b")),
                        new Many<>(List.of(3)));
        Codec<Holder> codec = JsonCodecs.of(Holder.class);

        assertThat(codec.decode(codec.encode(holder))).isEqualTo(holder);
        assertThat(codec.encode(holder).asString())
                .contains("\"last\":{\"Done\":{\"value\":{\"key\":\"b\"}}}");
        assertThat(StateHolder.of(holder).restart().state()).isEqualTo(holder);
        assertThatThrownBy(() -> JsonCodecs.of(Page.class))
                .hasMessageContaining("bound it by a sealed interface");
    }

    @Test
    @SuppressWarnings("rawtypes") // a class literal has no arguments
    void commandDeclaresAResultThatMayBeAFailure() {
        Codecs<Put, String, Outcome> codecs = JsonCodecs.of(Put.class, String.class, Outcome.class);
        class Flags extends JsonStateMachine<Flag, Put, String, Outcome> {
            Flags() {
                super(codecs, Flag.class, new Flag(""));
            }

            @Override
            protected Outcome<Flag> apply(Put put, Command entry, EventSink events) {
                return read(put.key());
            }

            @Override
            protected Outcome<Flag> read(String key) {
                return key.isEmpty() ? new Failed<>("no key") : new Done<>(new Flag(key));
            }
        }
        try (RaftCluster cluster = RaftCluster.simulated(1, 1)) {
            var flags = cluster.open("g", Flags::new).onLeader().typed(codecs);
            Outcome<Flag> done = flags.execute(new Put("a")).join();
            Outcome<Flag> failed = flags.execute(new Put("")).join();
            assertThat(List.of(done, failed))
                    .containsExactly(new Done<>(new Flag("a")), new Failed<>("no key"));
        }
    }

    record Sequenced(SequencedMap<String, Long> map, SequencedSet<String> set) {}

    @Test
    void sequencedCollectionsBehaveAlikeAfterARestore() throws IOException {
        Sequenced state =
                new Sequenced(
                        new TreeMap<>(Map.of("m", 1L)), new LinkedHashSet<>(List.of("z", "b")));
        Sequenced restored = StateHolder.of(state).restart().state();
        restored.map().put("a", 2L);
        restored.set().add("a");

        assertThat(restored.map().keySet()).containsExactly("a", "m");
        assertThat(restored.set()).containsExactly("z", "b", "a");
        assertThatThrownBy(() -> StateHolder.of(new Sequenced(state.map(), state.set().reversed())))
                .hasMessageContaining("reversed view");
    }

    record Taxed(long cents) {
        Taxed {
            cents = cents * 120 / 100;
        }
    }

    interface Corrected {
        record Taxed(long cents) {}
    }

    record TaxedLines(long cents, List<String> lines) {
        TaxedLines(long cents, List<String> lines) {
            this.cents = cents + 1;
            this.lines = lines;
        }
    }

    record Name(String text, List<String> tags, Optional<String> owner) {
        Name {
            text = text.strip().toLowerCase(Locale.ROOT);
            tags = tags.stream().sorted().toList();
            owner = owner.or(() -> Optional.of("nobody"));
        }
    }

    @Test
    void conversionIsRefusedAndItsSnapshotLoadsOnceItHasMoved() throws IOException {
        String advice = "Move the conversion to a factory method";
        Taxed price = new Taxed(1000);
        Codec<Taxed> results = JsonCodecs.of(String.class, String.class, Taxed.class).results();

        assertThatThrownBy(() -> JsonCodecs.of(Taxed.class).encode(price))
                .hasMessageContaining(advice);
        assertThatThrownBy(() -> results.decode(results.encode(price)))
                .hasMessageContaining(advice);
        assertThatThrownBy(() -> StateHolder.of(price).restart()).hasMessageContaining(advice);
        assertThatThrownBy(() -> StateHolder.of(new TaxedLines(1, List.of())))
                .hasMessageContaining(advice);
        assertThat(restored(price, new Corrected.Taxed(0)).cents()).isEqualTo(1200);
    }

    @Test
    void normalizingConstructorIsNoConversion() throws IOException {
        Name name = new Name(" Ada ", List.of("b", "a"), Optional.empty());
        Codec<Name> codec = JsonCodecs.of(Name.class);

        assertThat(codec.decode(codec.encode(name))).isEqualTo(name);
        assertThat(StateHolder.of(name).restart().state()).isEqualTo(name);
        assertThat(codec.decode(Payload.of("{\"Name\":{\"text\":\" Bob\"}}")).text())
                .isEqualTo("bob");
        assertThat(Conversions.arePossible(Flag.class)).isFalse();
        assertThat(Conversions.arePossible(Copied.class)).isFalse();
    }

    record Copied(String text, List<String> tags) {
        Copied {
            text = text.strip();
            tags = List.copyOf(tags);
        }
    }

    @Test
    void dataFromBeforeAConstructorNormalizedStillOpens() {
        Payload stored = Payload.of("{\"Name\":{\"text\":\"Bob\"}}");

        assertThat(JsonCodecs.ofEvents(Name.class).decode(stored).text()).isEqualTo("bob");
    }

    static <S extends Record> S restored(Record written, S initial) throws IOException {
        StateHolder<S> reader = StateHolder.of(initial);
        reader.restore(
                new DataInputStream(
                        new ByteArrayInputStream(
                                Payload.of(StateHolder.of(written).json()).toByteArray())));
        return reader.state();
    }

    record Bare(String note, List<String> tags) {}

    record Annotated(@Nullable String note, @Nullable List<String> tags) {}

    record Extended(String note, List<String> tags, @Nullable String extra, Set<String> more) {}

    @Test
    void nullableChangesNoSnapshot() throws IOException {
        Bare bare = new Bare("", List.of());
        for (List<String> tags : Arrays.<List<String>>asList(null, List.of())) {
            assertThat(restored(new Annotated(null, tags), bare)).isEqualTo(new Bare(null, tags));
            assertThat(restored(new Bare(null, tags), new Annotated("", null)))
                    .isEqualTo(new Annotated(null, tags));
        }
        assertThat(restored(new Extended("", List.of(), null, Set.of()), bare)).isEqualTo(bare);
    }
}
