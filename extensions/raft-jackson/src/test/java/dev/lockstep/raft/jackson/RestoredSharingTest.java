package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RestoredSharingTest {
    sealed interface Item {}

    record Product(String name, Optional<BigDecimal> price, List<String> tags) implements Item {
        Product {
            tags = List.copyOf(tags);
        }
    }

    record Tagged(List<String> list, Set<String> set, Map<String, String> map) implements Item {}

    record Link(URI uri) implements Item {}

    @SuppressWarnings("ArrayRecordComponent") // the one mutable scalar
    record Image(byte[] bytes) implements Item {}

    record ById(int id, BigDecimal amount) implements Item {
        @Override
        public boolean equals(Object other) {
            return other instanceof ById that && that.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    record Text(String text) implements Item {}

    record Amounts(Set<BigDecimal> set) implements Item {}

    record Items(List<Item> items) {}

    private static List<Item> restored(List<? extends Item> items) {
        return new Replica<>(new Items(List.of()))
                .restored(new Items(new ArrayList<>(items)))
                .items();
    }

    private static int instances(Collection<?> values) {
        Set<Object> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
        distinct.addAll(values);
        return distinct.size();
    }

    @Test
    void thousandsOfSharedRecordsAreSharedAgain() {
        List<Product> products =
                IntStream.range(0, 15_000)
                        .map(i -> i % 5000)
                        .mapToObj(
                                i ->
                                        new Product(
                                                "p" + i,
                                                Optional.of(BigDecimal.valueOf(i)),
                                                List.of("t" + i)))
                        .toList();
        List<Item> restored = restored(products);
        assertThat(restored).isEqualTo(products);
        assertThat(instances(restored)).isEqualTo(5000);
    }

    @Test
    void valuesThatOnlyLookAlikeStayApart() {
        List<Item> items =
                List.of(
                        new ById(1, new BigDecimal("1.0")),
                        new ById(1, new BigDecimal("1.00")),
                        new Link(URI.create("http://a.example")),
                        new Link(URI.create("http://A.example")),
                        new Text("Aa"), // these two have the same hash code
                        new Text("BB"));
        assertThat(restored(items)).hasToString(items.toString());
    }

    @Test
    void equalArraysAreNotShared() {
        List<Item> images =
                restored(
                        List.of(
                                new Image(new byte[1]),
                                new Image(new byte[1]),
                                new Image(new byte[1])));
        assertThat(instances(images.stream().map(image -> ((Image) image).bytes()).toList()))
                .isEqualTo(3);
    }

    /** They hold the same elements in the same order until one is added. */
    private static List<Tagged> linkedAndSorted() {
        List<Tagged> items = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            items.add(new Tagged(List.of(), new LinkedHashSet<>(), new LinkedHashMap<>()));
            items.add(new Tagged(List.of(), new TreeSet<>(), new TreeMap<>()));
        }
        addToEach(items, "m");
        return items;
    }

    private static void addToEach(List<? extends Item> items, String tag) {
        for (Item item : items) {
            ((Tagged) item).set().add(tag);
            ((Tagged) item).map().put(tag, tag);
        }
    }

    @Test
    void sharedSetsAndMapsKeepTheirKindOfOrderWhenTheyGrow() {
        List<Tagged> running = linkedAndSorted();
        List<Item> restored = restored(linkedAndSorted());
        addToEach(running, "a");
        addToEach(restored, "a");
        assertThat(restored).hasToString(running.toString());
    }

    /** Both are restored as trees, but only the sorted one takes 1.0 and 1.00 for one element. */
    @Test
    void hashSetSharesNothingWithASortedSet() {
        Set<BigDecimal> one = Set.of(new BigDecimal("1.0"));
        Amounts hashed = new Amounts(new HashSet<>(one));
        Amounts sorted = new Amounts(new TreeSet<>(one));
        assertThat(restored(List.of(hashed, sorted, hashed, sorted)))
                .map(item -> ((Amounts) item).set().add(new BigDecimal("1.00")))
                .containsExactly(true, false, true, false);
    }

    private static Tagged tagged() {
        Tagged tagged = new Tagged(new ArrayList<>(), new LinkedHashSet<>(), new LinkedHashMap<>());
        for (String tag : List.of("z", "a", "m")) {
            tagged.list().add(tag);
            tagged.set().add(tag);
            tagged.map().put(tag, tag);
        }
        return tagged;
    }

    @Test
    void equalCollectionsShareTheirContentButChangeIndependently() {
        List<Consumer<Tagged>> changes =
                List.of(
                        t -> t.list().add("b"),
                        t -> t.list().addAll(1, List.of("b", "c")),
                        t -> t.list().remove("a"),
                        t -> t.list().sort(null),
                        t -> t.list().subList(0, 2).clear(),
                        t -> t.list().retainAll(Set.of("a")),
                        t -> t.set().add("b"),
                        t -> t.set().remove("z"),
                        t -> t.set().removeIf(tag -> !tag.equals("a")),
                        t -> t.set().clear(),
                        t -> t.map().merge("b", "c", String::concat),
                        t -> t.map().remove("a"),
                        t -> t.map().replaceAll((key, value) -> value + t.map().get("z")),
                        t -> t.map().forEach((key, value) -> t.map().put("m", value + "!")),
                        t -> t.map().keySet().remove("a"),
                        t -> t.map().keySet().retainAll(Set.of("a")),
                        t -> t.map().values().remove("a"),
                        t -> t.map().clear());
        for (Consumer<Tagged> change : changes) {
            List<Item> items = restored(List.of(tagged(), tagged(), tagged()));
            Tagged shared = (Tagged) items.get(1);
            assertThat(List.of(shared.list(), shared.set(), shared.map()))
                    .allMatch(part -> part.getClass().getEnclosingClass() == CopyOnWrite.class);
            Tagged expected = tagged();
            change.accept(expected);
            change.accept(shared);
            change.accept((Tagged) items.get(0));
            assertThat(items).hasToString(List.of(expected, expected, tagged()).toString());
        }
    }
}
