package dev.lockstep.checks.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.RaftSimulation;
import dev.lockstep.raft.testkit.SimulationFailure;
import dev.lockstep.raft.testkit.upgrade.UpgradeCheck;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No result shows a row here, so every verdict comes from the stores themselves. */
class StoreUpgradeCheckTest {
    private static final Codecs<Put, String, Long> CODECS =
            JsonCodecs.of(Put.class, String.class, Long.class);

    @TempDir private Path root;
    private final Set<StateMachine> open = new HashSet<>();
    private int created;
    private int mostOpen;

    record Put(String item, long amount) {}

    interface First {
        record Item(long count) {}
    }

    interface Added {
        record Item(long count, Optional<String> shelf) {}
    }

    interface Renamed {
        record Item(long total) {}
    }

    interface Required {
        record Item(long count, Put origin) {}
    }

    private class Items<V> extends RocksStateMachine<Put, String, Long> {
        private final Table<String, V> items;
        private final LongFunction<V> row;

        Items(Class<V> type, LongFunction<V> row) {
            super(CODECS, root.resolve("store" + created++));
            this.items = Table.of("items", Table.STRING, JsonCodecs.of(type));
            this.row = row;
            open.add(this);
            mostOpen = Math.max(mostOpen, open.size());
        }

        @Override
        protected Long apply(Put put, Transaction tx) {
            tx.put(items, put.item(), row.apply(put.amount()));
            return 0L;
        }

        @Override
        protected Long read(String item, ReadView view) {
            return view.scan(Table.RAW).count();
        }

        @Override
        public void close() {
            open.remove(this);
            super.close();
        }
    }

    private StateMachine first() {
        return new Items<>(First.Item.class, First.Item::new);
    }

    private StateMachine added() {
        return new Items<>(Added.Item.class, n -> new Added.Item(n, Optional.empty()));
    }

    private StateMachine renamed() {
        return new Items<>(Renamed.Item.class, Renamed.Item::new);
    }

    private StateMachine required() {
        return new Items<>(Required.Item.class, n -> new Required.Item(n, new Put("x", n)));
    }

    private StateMachine doubling() {
        return new Items<>(First.Item.class, n -> new First.Item(2 * n));
    }

    private static UpgradeCheck<Put, String> check(Supplier<StateMachine> release) {
        return UpgradeCheck.of(release, CODECS).commands(new Put("apple", 5));
    }

    @AfterEach
    void everyStoreIsClosed() {
        assertThat(open).isEmpty();
    }

    @Test
    void recordingAcceptsOnlyReleasesThatKeepTheRows() {
        Path releases = root.resolve("releases");
        check(this::first).record(releases, "1.0");

        check(this::first).verify(releases);
        check(this::added).verify(releases);
        assertThatThrownBy(() -> check(this::doubling).verify(releases))
                .hasMessageContainingAll("different states", "items[", "apple");
        assertThatThrownBy(() -> check(this::renamed).verify(releases))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("count");
        assertThatThrownBy(() -> check(this::required).verify(releases))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("origin");
    }

    @Test
    void sharedInstanceStaysOpen() {
        try (var shared = new Items<>(First.Item.class, First.Item::new)) {
            check(() -> shared).record(root.resolve("releases"), "1.0");
            assertThat(open).containsExactly(shared);
        }
    }

    @Test
    @Tag("slow")
    void harmlessReleaseRollsWithFewOpenStores() {
        check(this::added).queries("apple").rollFrom(this::first);
        assertThat(mostOpen).isLessThan(10);
    }

    @Test
    @Tag("slow")
    void faultyReleaseDoesNotRoll() {
        assertThatThrownBy(() -> check(this::doubling).rollFrom(this::first))
                .hasMessageContainingAll("upgrading n1", "items[", "apple");
        for (Supplier<StateMachine> unreadable :
                List.<Supplier<StateMachine>>of(this::renamed, this::required)) {
            assertThatThrownBy(() -> check(unreadable).rollFrom(this::first))
                    .hasMessageContaining("the next release cannot read");
        }
    }

    @Test
    @Tag("slow")
    void rowsThatThePreviousReleaseCannotReadEndTheRoll() {
        Supplier<StateMachine> writesShelf =
                () ->
                        new Items<>(Added.Item.class, n -> new Added.Item(n, Optional.of("top"))) {
                            @Override
                            public OptionalLong stateHash() {
                                return OptionalLong.empty();
                            }
                        };
        assertThatThrownBy(() -> check(writesShelf).queries("apple").rollFrom(this::first))
                .hasMessageContainingAll("the previous release cannot read", "shelf");
    }

    @Test
    @Tag("slow")
    void simulationClosesItsStoresAlsoAfterAFailure() {
        RaftSimulation.of(this::first)
                .commands(CODECS, random -> new Put("apple", random.nextInt(9)))
                .only()
                .run(1);
        assertThat(open).isEmpty();

        Supplier<StateMachine> throwing =
                () -> new Items<>(First.Item.class, n -> new First.Item(1 / n));
        assertThatThrownBy(
                        () ->
                                RaftSimulation.of(throwing)
                                        .commands(CODECS, random -> new Put("apple", 0))
                                        .only()
                                        .run(1))
                .isInstanceOf(SimulationFailure.class)
                .hasMessageContaining("by zero");
    }
}
