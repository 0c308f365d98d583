package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CanonicalMapTest {
    record Key(int y, int x) {}

    record Grid(Map<Key, Integer> cells) {}

    @Test
    void behavesLikeATreeInTheOrderOfStoredNames() {
        Random random = new Random(1);
        Map<Key, Integer> map = new Replica<>(new Grid(Map.of())).state().cells();
        Map<Key, Integer> tree =
                new TreeMap<>(Comparator.comparingInt(Key::x).thenComparingInt(Key::y));
        for (int step = 1; step <= 100_000; step++) {
            Key key = new Key(random.nextInt(60), random.nextInt(60));
            switch (random.nextInt(4)) {
                case 0 -> assertThat(map.remove(key)).isEqualTo(tree.remove(key));
                case 1 -> assertThat(map.get(key)).isEqualTo(tree.get(key));
                default -> assertThat(map.put(key, step)).isEqualTo(tree.put(key, step));
            }
            if (step % 5000 == 0) {
                assertThat(map.toString()).isEqualTo(tree.toString());
                for (Map<Key, Integer> each : List.of(map, tree)) {
                    each.keySet().removeIf(other -> other.x() <= key.x());
                    each.values().removeIf(value -> value % 3 == 0);
                    each.replaceAll((other, value) -> value + 1);
                }
                assertThat(List.copyOf(map.entrySet())).isEqualTo(List.copyOf(tree.entrySet()));
            }
            if (step % 35_000 == 0) {
                map.clear();
                tree.clear();
            }
        }
        assertThatThrownBy(() -> map.keySet().forEach(map::remove))
                .isInstanceOf(ConcurrentModificationException.class);
    }

    @Test
    void staysCanonicalBehindAView() {
        Replica<Grid> replica = new Replica<>(new Grid(Map.of(new Key(1, 2), 3, new Key(2, 1), 4)));
        replica.setState(new Grid(Collections.unmodifiableMap(replica.state().cells())));
        assertThat(replica.json())
                .isEqualTo("{\"cells\":[[{\"x\":1,\"y\":2},4],[{\"x\":2,\"y\":1},3]]}");
    }

    record Email(String address) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Email email && email.address.equalsIgnoreCase(address);
        }

        @Override
        public int hashCode() {
            return address.toLowerCase(Locale.ROOT).hashCode();
        }
    }

    record Voucher(Email email) {}

    record Used(Set<Voucher> vouchers) {}

    sealed interface Owner {}

    record Team(Optional<List<Voucher>> members) implements Owner {}

    record Owners(Set<Owner> owners) {}

    private static Voucher voucher(String address) {
        return new Voucher(new Email(address));
    }

    @Test
    void restoredSetFollowsAnOwnEqualsAtAnyDepth() {
        Set<Owner> running = new HashSet<>(Set.of(new Team(Optional.of(List.of(voucher("ada"))))));
        Set<Owner> restored =
                new Replica<>(new Owners(Set.of())).restored(new Owners(running)).owners();
        assertThat(restored.add(new Team(Optional.of(List.of(voucher("Ada")))))).isFalse();
    }

    @Test
    void keepsStoredKeysThatDifferButAreEqual() {
        String stored =
                "{\"vouchers\":[{\"email\":{\"address\":\"ADA\"}},{\"email\":{\"address\":\"ada\"}}]}";
        Replica<Used> replica = new Replica<>(new Used(Set.of()));
        Set<Voucher> vouchers = replica.load(stored).vouchers();
        assertThat(replica.json()).isEqualTo(stored);
        assertThat(vouchers.add(voucher("Ada"))).isFalse();
        vouchers.remove(voucher("Ada"));
        assertThat(vouchers)
                .extracting(voucher -> voucher.email().address())
                .containsExactly("ada");
        assertThatThrownBy(() -> replica.load(stored.replace("ADA", "ada")))
                .hasMessageContaining("same key twice");
    }

    @SuppressWarnings("ArrayRecordComponent") // the case under test
    record Digest(byte[] bytes) {}

    record Seen(Set<List<Digest>> digests) {}

    @Test
    void keyWithAnArrayIsFoundByContent() {
        Replica<Seen> replica =
                new Replica<>(new Seen(new HashSet<>(Set.of(List.of(new Digest(new byte[] {1}))))));
        List<Digest> equal = new ArrayList<>(List.of(new Digest(new byte[] {1})));
        assertThat(replica.state().digests().contains(equal)).isTrue();
        assertThat(replica.load(replica.json()).digests().contains(equal)).isTrue();
    }
}
