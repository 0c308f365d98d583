package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.runtime.hash.InParts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** The comparison of releases whose state types differ. */
class StatePartsTest {
    private static Map<Long, Long> parts(Record state) {
        return StateHolder.of(state).parts();
    }

    /** Counts the keys that both have with different hashes. */
    static long differing(Map<Long, Long> a, Map<Long, Long> b) {
        return a.keySet().stream()
                .filter(key -> b.containsKey(key) && !b.get(key).equals(a.get(key)))
                .count();
    }

    private static long differing(Record a, Record b) {
        return differing(parts(a), parts(b));
    }

    private static long common(Record a, Record b) {
        return parts(a).keySet().stream().filter(parts(b)::containsKey).count();
    }

    enum Plan {
        FREE,
        PAID
    }

    sealed interface Event {}

    record Login(int attempts) implements Event {}

    record User(int visits, Plan plan, List<Event> events) {}

    record Users(Map<Integer, User> users, String owner) {}

    enum Tier {
        TRIAL,
        @JsonProperty("PAID")
        PREMIUM,
        FREE
    }

    sealed interface Activity {}

    @JsonTypeName("Login")
    record SignIn(boolean remote, long attempts) implements Activity {}

    record SignOut() implements Activity {}

    record Member(
            List<Activity> events,
            Optional<Tier> plan,
            @JsonProperty("visits") long calls,
            Set<String> tags) {}

    record Members(Optional<String> owner, long total, Map<Long, Member> users) {}

    private static Users users() {
        return new Users(Map.of(7, new User(-3, Plan.PAID, List.of(new Login(2)))), "ann");
    }

    private static Members members(long id, long visits, Tier tier, Activity... events) {
        Member member =
                new Member(List.of(events), Optional.of(tier), visits, Set.of("new", "paid"));
        return new Members(Optional.of("ann"), 9, Map.of(id, member));
    }

    @Test
    void safeChangesKeepEveryPartEvenIfNewComponentsAreFilled() {
        assertThat(parts(members(7, -3, Tier.PREMIUM, new SignIn(true, 2))))
                .containsAllEntriesOf(parts(users()));
    }

    @Test
    void changedValueDiffersAfterSafeChanges() {
        SignIn same = new SignIn(true, 2);
        assertThat(
                        List.of(
                                members(8, -3, Tier.PREMIUM, same),
                                members(7, 0, Tier.PREMIUM, same),
                                members(7, -3, Tier.TRIAL, same),
                                members(7, -3, Tier.PREMIUM),
                                members(7, -3, Tier.PREMIUM, same, same),
                                members(7, -3, Tier.PREMIUM, new SignIn(true, 3)),
                                members(7, -3, Tier.PREMIUM, new SignOut()),
                                new Members(Optional.of("ann"), 9, Map.of())))
                .allSatisfy(changed -> assertThat(differing(users(), changed)).isPositive());
    }

    @Test
    void pathWithoutValuesIsReported() {
        Map<Long, Long> empty = parts(new Users(Map.of(), ""));
        assertThat(empty).containsOnlyKeys(parts(users()).keySet()).containsValue(0L);
    }

    @Test
    @SuppressWarnings("NonApiType") // the declared class is what keeps the order
    void unsafeChangeOfATypeLeavesOutItsParts() {
        record Primitive(int v) {}
        record Boxed(Optional<Integer> v) {}
        record Text(String v) {}
        record Constant(Plan v) {}
        record Single(Login v) {}
        record Sealed(Event v) {}
        record Listed(List<Long> v) {}
        record Unique(Set<Long> v) {}
        record Plain(Map<Long, Login> v) {}
        record Linked(LinkedHashMap<Long, Login> v) {}
        List<Record> states =
                List.of(
                        new Primitive(0),
                        new Boxed(Optional.empty()),
                        new Text(""),
                        new Constant(Plan.FREE),
                        new Single(new Login(1)),
                        new Sealed(new Login(1)),
                        new Listed(List.of()),
                        new Unique(Set.of()),
                        new Plain(Map.of()),
                        new Linked(new LinkedHashMap<>()));
        for (int i = 0; i < states.size(); i++) {
            for (Record other : states.subList(0, i)) {
                assertThat(common(states.get(i), other)).as("only the root").isOne();
            }
        }
        record Named(Map<String, Login> v) {}
        Plain numbered = new Plain(Map.of(1L, new Login(1)));
        Named named = new Named(Map.of("1", new Login(1)));
        assertThat(common(numbered, named)).as("the root, and the size by four keys").isEqualTo(5);
        assertThat(differing(numbered, named)).isZero();
    }

    record Seat(int row, int number) {}

    record Sales(Map<Seat, Long> prices, Set<Seat> held) {}

    private static Sales sales() {
        Map<Seat, Long> prices = Map.of(new Seat(1, 2), 10L, new Seat(3, 4), 20L);
        return new Sales(prices, prices.keySet());
    }

    @Test
    void keyMayGainAComponent() {
        record Place(int row, int number, int hall) {}
        record Next(Map<Place, Long> prices, Set<Place> held) {}
        Place a = new Place(1, 2, 5);
        Place b = new Place(3, 4, 6);
        assertThat(differing(sales(), new Next(Map.of(a, 10L, b, 20L), Set.of(a, b)))).isZero();
        assertThat(differing(sales(), new Next(Map.of(a, 10L, b, 21L), Set.of(a, b)))).isOne();
        Set<Place> moved = Set.of(a, new Place(3, 5, 6));
        assertThat(differing(sales(), new Next(Map.of(a, 10L, b, 20L), moved))).isOne();
    }

    @Test
    void valuesAreTiedToKeysWhoseComponentsStay() {
        record Place(long number, long row) {}
        record Next(Map<Place, Long> prices, Set<Place> held, int added) {}
        Place a = new Place(2, 1);
        Place b = new Place(4, 3);
        assertThat(parts(new Next(Map.of(a, 10L, b, 20L), Set.of(a, b), 1)))
                .containsAllEntriesOf(parts(sales()));
        assertThat(differing(sales(), new Next(Map.of(a, 20L, b, 10L), Set.of(a, b), 1))).isOne();
        Set<Place> crossed = Set.of(new Place(4, 1), new Place(2, 3));
        assertThat(differing(sales(), new Next(Map.of(a, 10L, b, 20L), crossed, 1))).isOne();
    }

    record Tree(int value, Optional<Tree> left, Optional<Tree> right) {
        /** Returns a tree whose only value is at the end of a path of l and r. */
        static Tree at(String path, int value) {
            if (path.isEmpty()) {
                return new Tree(value, Optional.empty(), Optional.empty());
            }
            Optional<Tree> rest = Optional.of(at(path.substring(1), value));
            return path.startsWith("l")
                    ? new Tree(0, rest, Optional.empty())
                    : new Tree(0, Optional.empty(), rest);
        }
    }

    record Versioned(
            long value, Optional<Versioned> left, Optional<Versioned> right, List<Versioned> old) {
        static Versioned of(Tree tree) {
            Optional<Versioned> left = tree.left().map(Versioned::of);
            Optional<Versioned> right = tree.right().map(Versioned::of);
            return new Versioned(
                    tree.value(), left, right, List.of(new Versioned(5, right, left, List.of())));
        }
    }

    @Test
    void recursiveTypeMayGainARecursiveComponent() {
        String path = "lrrl".repeat(10);
        Tree tree = Tree.at(path + "lr", 1);
        Versioned shallow = Versioned.of(Tree.at("lrrl", 1));
        assertThat(parts(shallow)).containsAllEntriesOf(parts(Tree.at("lrrl", 1)));
        assertThat(differing(shallow, Tree.at("lrrl", 2))).isOne();
        assertThat(differing(tree, Tree.at(path + "lr", 2))).isOne();
        assertThat(differing(tree, Tree.at(path + "rl", 1))).isPositive();
    }

    @Test
    void recursionThatStartsElsewhereRaisesNoAlarm() {
        record Top(int value, Optional<Tree> left, Optional<Tree> right) {}
        Tree tree = Tree.at("llrlr", 1);
        assertThat(differing(tree, new Top(0, tree.left(), tree.right()))).isZero();
    }

    /** Without its sharing, this state has 2^100 values. */
    @Test
    void sharedRecordIsHashedOnce() {
        List<Map<Long, Long>> results = new ArrayList<>();
        for (int leaf = 0; leaf < 2; leaf++) {
            Tree tree = Tree.at("", leaf);
            StateHolder<Tree> machine = StateHolder.of(tree);
            for (int depth = 0; depth < 100; depth++) {
                tree = new Tree(0, Optional.of(tree), Optional.of(tree));
            }
            machine.setState(tree);
            results.add(machine.parts());
        }
        assertThat(results).doesNotHaveDuplicates();
    }

    @Test
    void deepestStateIsHashed() {
        assertThat(differing(deepestParts(1), deepestParts(2))).isOne();
    }

    private static Map<Long, Long> deepestParts(int value) {
        StateHolder<Tree> machine = StateHolder.of(Tree.at("l".repeat(998), value));
        return ((InParts) machine.stateHasher().capture()).parts();
    }

    record Six(int a, int b, int c, int d, int e, int f) {}

    record Wide(Six a, Six b, Six c, Six d, Six e, Six f) {}

    record Wider(Wide a, Wide b, Wide c, Wide d, Wide e, Wide f) {}

    record Widest(List<Wider> a, Wider b, Wider c, Wider d, Wider e, Tree tree) {}

    private static Wider wider(int changed) {
        IntFunction<Six> six = i -> new Six(i == changed ? 9 : i, 1, 2, 3, 4, 5);
        IntFunction<Wide> wide =
                i ->
                        new Wide(
                                six.apply(i),
                                six.apply(i + 1),
                                six.apply(i + 2),
                                six.apply(i + 3),
                                six.apply(i + 4),
                                six.apply(i + 5));
        return new Wider(
                wide.apply(10),
                wide.apply(16),
                wide.apply(22),
                wide.apply(28),
                wide.apply(34),
                wide.apply(40));
    }

    @Test
    void releasesThatFoldDifferentPathsAgree() {
        record Next(List<Wider> a, Wider b, Wider c, Wider d, Wider e, Tree tree, Wider added) {}
        Wider same = wider(0);
        Tree tree = Tree.at("lrl", 1);
        Map<Long, Long> old = parts(new Widest(List.of(same), same, same, same, same, tree));
        Map<Long, Long> next = parts(new Next(List.of(same), same, same, same, same, tree, same));
        assertThat(old).hasSizeBetween(1000, InParts.MAX_PARTS);
        assertThat(next).hasSizeBetween(1000, InParts.MAX_PARTS);
        assertThat(next.keySet().containsAll(old.keySet())).isFalse();
        assertThat(differing(old, next)).isZero();
        for (int i = 10; i < 46; i++) {
            Widest changed = new Widest(List.of(wider(i)), same, same, same, same, tree);
            assertThat(differing(old, parts(changed))).isOne();
        }
    }

    /** Releases compare the parts whose keys they share, so a new hash needs a new key. */
    @Test
    void partsAreTheSameInEveryRelease() {
        Map<Long, Long> all = new HashMap<>();
        for (Record state : List.of(sales(), users())) {
            Map<Long, Long> parts = parts(state);
            Shape shape = new JsonFormat<>(state.getClass(), Purpose.STATE).shape();
            Columns.of(Layout.allOf(shape).getFirst())
                    .forEach(each -> all.put(each.key, parts.get(each.key)));
        }
        long sum = all.entrySet().stream().mapToLong(e -> e.getKey() * (e.getValue() + 1)).sum();
        assertThat(sum).isEqualTo(361625320184441398L);
        assertThat(parts(new Login(2)))
                .isEqualTo(
                        Map.of(
                                -8991432582909638306L,
                                583880340377267059L,
                                1253921242398413283L,
                                -2529857523242969672L));
    }
}
