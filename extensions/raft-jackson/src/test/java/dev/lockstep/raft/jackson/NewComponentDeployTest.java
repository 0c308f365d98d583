package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.annotation.JsonAlias;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A deploy stops at its first host if an old command fills a new component of some records. */
class NewComponentDeployTest {
    private static final Codecs<Long, Long, String> CODECS =
            JsonCodecs.of(Long.class, Long.class, String.class);
    private static final long ENABLE = 0;

    record OldSale(long seat) {}

    record Old(List<OldSale> sales) {}

    record Sale(long seat, Optional<Long> soldAt, List<String> notes) {
        Sale(long seat, Optional<Long> soldAt) {
            this(seat, soldAt, new ArrayList<>());
        }
    }

    record Next(List<Sale> sales, long last) {}

    record Renamed(@JsonAlias("sales") List<Sale> orders, long last) {}

    /** No sale in the first host's snapshot is large. */
    record Derived(long seat, boolean isLarge) {
        Derived {
            isLarge = seat > 6;
        }
    }

    record WithDerived(List<Derived> sales) {}

    record Checked(long seat, Optional<Long> soldAt, boolean isPaid) {
        Checked {
            if (seat > 4 && soldAt.isEmpty()) {
                throw new AssertionError("seat " + seat + " has no date");
            }
        }
    }

    record WithChecked(List<Checked> sales) {}

    private static class Release<S> extends JsonStateMachine<S, Long, Long, String> {
        private final BiFunction<S, Long, S> effect;

        Release(Class<S> type, S initial, BiFunction<S, Long, S> effect) {
            super(CODECS, type, initial);
            this.effect = effect;
        }

        @Override
        protected String apply(Long seat, Command entry, EventSink events) {
            setState(effect.apply(state(), seat));
            return "sold";
        }

        @Override
        protected String read(Long query) {
            return state().toString();
        }
    }

    private final RaftCluster cluster = RaftCluster.simulated(3, 1);
    private List<String> replicas = cluster.nodes();
    private long seats;

    private static <S, T> S adding(S state, List<T> sales, T sale) {
        sales.add(sale);
        return state;
    }

    private static StateMachine old() {
        return new Release<>(
                Old.class,
                new Old(List.of()),
                (state, seat) -> adding(state, state.sales(), new OldSale(seat)));
    }

    private static StateMachine next(BiFunction<Next, Long, Next> effect) {
        return new Release<>(Next.class, new Next(List.of(), 0), effect);
    }

    private static Next sell(Next state, long seat, boolean isDated) {
        Optional<Long> soldAt = isDated ? Optional.of(seat) : Optional.empty();
        return adding(state, state.sales(), new Sale(seat, soldAt));
    }

    private static StateMachine dating() {
        return next((state, seat) -> sell(state, seat, true));
    }

    /** Dates the sales after the command {@link #ENABLE}. */
    private static StateMachine switched() {
        return next(
                (state, seat) ->
                        seat == ENABLE
                                ? new Next(state.sales(), 1)
                                : sell(state, seat, state.last() == 1));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private RaftGroup on(String node) {
        return cluster.host(node).group("g");
    }

    private List<NodeId> voters() {
        return cluster.nodes().stream().map(NodeId::of).toList();
    }

    private void open(String node, StateMachine machine) {
        cluster.host(node).open("g", voters(), machine);
    }

    private void start(Supplier<StateMachine> release) {
        replicas.forEach(node -> open(node, release.get()));
        sell(2);
    }

    private void startWithStaggeredSnapshots() {
        start(NewComponentDeployTest::old);
        staggerSnapshots();
    }

    private void staggerSnapshots() {
        for (String node : replicas) {
            sell(2);
            on(node).snapshot().join();
        }
        sell(2);
    }

    private void sell(int count) {
        for (int i = 0; i < count; i++) {
            on("n2").typed(CODECS).propose(++seats).join();
        }
        cluster.pass(Duration.ofSeconds(2));
    }

    private void deploy(String node, StateMachine machine) {
        cluster.stop(node);
        cluster.start(node);
        open(node, machine);
        cluster.pass(Duration.ofSeconds(10));
    }

    private List<String> notReady(String node) {
        return cluster.host(node).health().notReady();
    }

    private void assertReadyAndEqual() {
        replicas.forEach(node -> assertThat(notReady(node)).as(node).isEmpty());
        assertThat(replicas.stream().map(node -> on(node).typed(CODECS).read(0L).join()).distinct())
                .hasSize(1);
    }

    private void assertPasses(Supplier<StateMachine> release) {
        for (String node : replicas) {
            deploy(node, release.get());
            assertThat(notReady(node)).as(node).isEmpty();
            sell(2);
        }
        assertReadyAndEqual();
    }

    private void assertStopsAndRollsBack(String node) {
        deploy(node, dating());
        assertThat(notReady(node).toString()).contains("Sale.soldAt", "roll it back");
        sell(30);
        assertThat(notReady(node)).isNotEmpty();

        deploy(node, old());
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void stopsAtTheHostWithTheOldestOrNewestSnapshot(String node) {
        startWithStaggeredSnapshots();
        assertStopsAndRollsBack(node);
        assertReadyAndEqual();
    }

    @Test
    void stopsForANewCollectionInARecord() {
        startWithStaggeredSnapshots();
        deploy(
                "n1",
                next(
                        (state, seat) -> {
                            Sale sale = new Sale(seat, Optional.empty());
                            sale.notes().add("sold");
                            return adding(state, state.sales(), sale);
                        }));
        assertThat(notReady("n1").toString()).contains("Sale.notes").doesNotContain("soldAt");
    }

    @Test
    void heldReplicaTakesNoSnapshotThatWouldPreventTheRollback() {
        startWithStaggeredSnapshots();
        cluster.options(RaftOptions.defaults().with().snapshotEntries(3).build());
        assertStopsAndRollsBack("n1");
        assertReadyAndEqual();
    }

    @Test
    void acceptedReplicaTakesTheSnapshotThatHasWaited() {
        startWithStaggeredSnapshots();
        long before = on("n1").status().snapshot();
        cluster.options(RaftOptions.defaults().with().snapshotEntries(3).build());
        deploy("n1", switched());
        assertThat(on("n1").status().snapshot()).isGreaterThan(before);
    }

    @Test
    void stopsWhileAMemberIsDown() {
        startWithStaggeredSnapshots();
        cluster.stop("n3");
        replicas = List.of("n1", "n2");
        assertStopsAndRollsBack("n1");
        assertReadyAndEqual();
    }

    @Test
    void stopsBesideAWitness() {
        replicas = List.of("n1", "n2");
        cluster.host("n3").openWitness("g", voters());
        startWithStaggeredSnapshots();
        assertStopsAndRollsBack("n1");
        assertReadyAndEqual();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stopsWithEqualSnapshotsOrWithoutAny(boolean hasSnapshots) {
        start(NewComponentDeployTest::old);
        if (hasSnapshots) {
            replicas.forEach(node -> on(node).snapshot().join());
        }
        sell(2);
        assertStopsAndRollsBack("n1");
        assertReadyAndEqual();
    }

    @Test
    void stopsForATopLevelComponent() {
        startWithStaggeredSnapshots();
        deploy("n1", next((state, seat) -> new Next(sell(state, seat, false).sales(), seat)));
        assertThat(notReady("n1").toString()).contains("Next.last");
    }

    @Test
    void stopsIfAllHostsRestartTogether() {
        startWithStaggeredSnapshots();
        replicas.forEach(cluster::stop);
        for (String node : replicas) {
            cluster.start(node);
            open(node, dating());
        }
        cluster.pass(Duration.ofSeconds(10));
        replicas.forEach(node -> assertThat(notReady(node).toString()).contains("Sale.soldAt"));
    }

    @Test
    void safeChangePassesSilentlyWhileAMemberIsDown() {
        startWithStaggeredSnapshots();
        cluster.stop("n3");
        replicas = List.of("n1", "n2");
        try (LoggedLines log = new LoggedLines(JsonStateMachine.class, Level.WARN)) {
            assertPasses(NewComponentDeployTest::switched);
            assertThat(log.messages()).isEmpty();
        }
    }

    @Test
    void passesIfAConstructorDerivesTheComponent() {
        startWithStaggeredSnapshots();
        assertPasses(
                () ->
                        new Release<>(
                                WithDerived.class,
                                new WithDerived(List.of()),
                                (state, seat) ->
                                        adding(state, state.sales(), new Derived(seat, false))));
    }

    @Test
    void comparesAStateWhoseConstructorAssertsThatAComponentIsFilled() {
        start(() -> next((state, seat) -> sell(state, seat, seat > 4)));
        staggerSnapshots();
        deploy(
                "n1",
                new Release<>(
                        WithChecked.class,
                        new WithChecked(List.of()),
                        (state, seat) ->
                                adding(
                                        state,
                                        state.sales(),
                                        new Checked(seat, Optional.of(seat), false))));
        assertThat(cluster.host("n1").findings())
                .filteredOn(finding -> finding.check().equals("comparison"))
                .singleElement()
                .matches(finding -> finding.severity() == HostFinding.Severity.OK);
    }

    @Test
    void passesIfRestoreMigratesTheRecords() {
        class Migrating extends Release<Next> {
            Migrating() {
                super(
                        Next.class,
                        new Next(List.of(), 0),
                        (state, seat) -> sell(state, seat, seat > 4));
            }

            @Override
            public void restore(DataInputStream in) throws IOException {
                super.restore(in);
                Next migrated = new Next(new ArrayList<>(), 0);
                state().sales().forEach(sale -> sell(migrated, sale.seat(), sale.seat() > 4));
                setState(migrated);
            }
        }
        startWithStaggeredSnapshots();
        deploy("n1", new Migrating()); // no sale in its snapshot needs the migration
        assertThat(notReady("n1").toString()).contains("take a snapshot and deploy again");

        deploy("n1", old());
        on("n1").snapshot().join();
        assertPasses(Migrating::new);
    }

    @Test
    void stopsAlthoughRestoreIsOverridden() {
        startWithStaggeredSnapshots();
        deploy(
                "n1",
                new Release<>(
                        Next.class,
                        new Next(List.of(), 0),
                        (state, seat) -> sell(state, seat, true)) {
                    @Override
                    public void restore(DataInputStream in) throws IOException {
                        super.restore(in);
                        setState(new Next(state().sales(), state().last()));
                    }
                });
        assertThat(notReady("n1").toString()).contains("added Sale.soldAt");
    }

    @Test
    void namesOnlyTheComponentThatIsNew() {
        start(NewComponentDeployTest::old);
        deploy("n1", dating());
        assertThat(notReady("n1").toString())
                .contains("has added Sale.soldAt:")
                .doesNotContain("Sale.seat", "Next.sales");
    }

    @SuppressWarnings("ArrayRecordComponent") // an array is the subject
    record Owned(long seat, List<String> tags, byte[] scan, Optional<String> owner) {
        Owned {
            if (tags.isEmpty()) {
                throw new IllegalArgumentException("no tag");
            }
            owner = owner.or(() -> Optional.of("nobody"));
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // an array is the subject
    record Tagged(long seat, List<String> tags, byte[] scan) {}

    record WithOwners(List<Owned> sales) {}

    record WithTags(List<Tagged> sales) {}

    private static StateMachine owning(LongFunction<Optional<String>> owner) {
        return new Release<>(
                WithOwners.class,
                new WithOwners(List.of()),
                (state, seat) ->
                        adding(
                                state,
                                state.sales(),
                                new Owned(
                                        seat,
                                        new ArrayList<>(List.of("a")),
                                        new byte[2],
                                        owner.apply(seat))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void defaultBesideACollectionPassesUnlessAnOldCommandReplacesIt(boolean isConstant) {
        start(
                () ->
                        new Release<>(
                                WithTags.class,
                                new WithTags(List.of()),
                                (state, seat) ->
                                        adding(
                                                state,
                                                state.sales(),
                                                new Tagged(seat, List.of("a"), new byte[2]))));
        for (String node : isConstant ? replicas : List.of("n1")) {
            deploy(
                    node,
                    owning(seat -> isConstant || seat > 1 ? Optional.empty() : Optional.of("me")));
            assertThat(notReady(node)).hasSize(isConstant ? 0 : 1);
        }
    }

    record Plain(Map<Long, Long> sales) {}

    record Sorted(TreeMap<Long, Long> sales) {}

    record Linked(LinkedHashMap<Long, Long> sales) {}

    private static <S> StateMachine mapping(
            Class<S> type, S initial, Function<S, Map<Long, Long>> sales, long price) {
        return new Release<>(
                type,
                initial,
                (state, seat) -> {
                    sales.apply(state).put(-seat, price);
                    return state;
                });
    }

    private static StateMachine plain() {
        return mapping(Plain.class, new Plain(Map.of()), Plain::sales, 1);
    }

    @Test
    void sortingAMapIsSafeInBothDirections() {
        start(NewComponentDeployTest::plain);
        assertPasses(() -> mapping(Sorted.class, new Sorted(new TreeMap<>()), Sorted::sales, 1));
        assertPasses(NewComponentDeployTest::plain);
    }

    @Test
    void valuesOfAMapThatBecomesSortedAreStillCompared() {
        start(NewComponentDeployTest::plain);
        on("n1").snapshot().join();
        sell(2);
        deploy("n1", mapping(Sorted.class, new Sorted(new TreeMap<>()), Sorted::sales, 2));
        assertThat(notReady("n1")).isNotEmpty();
    }

    @Test
    void changeOfOrderIsNamed() {
        start(NewComponentDeployTest::plain);
        deploy("n1", mapping(Linked.class, new Linked(new LinkedHashMap<>()), Linked::sales, 1));
        assertThat(notReady("n1").toString())
                .contains("changed the order of Linked.sales")
                .doesNotContain("added");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void passesIfANewCommandEnablesTheComponent(boolean hasWitness) {
        if (hasWitness) {
            replicas = List.of("n1", "n2");
            cluster.host("n3").openWitness("g", voters());
        }
        startWithStaggeredSnapshots();
        assertPasses(NewComponentDeployTest::switched);
        on("n2").typed(CODECS).propose(ENABLE).join();
        sell(2);

        assertPasses(NewComponentDeployTest::switched);
    }

    @Test
    void passesIfAnOldComponentWasUnusedAndItsParentIsRenamed() {
        start(() -> next((state, seat) -> sell(state, seat, seat > 4)));
        staggerSnapshots();
        assertPasses(
                () ->
                        new Release<>(
                                Renamed.class,
                                new Renamed(List.of(), 0),
                                (state, seat) -> {
                                    sell(new Next(state.orders(), 0), seat, seat > 4);
                                    return state;
                                }));
    }
}
