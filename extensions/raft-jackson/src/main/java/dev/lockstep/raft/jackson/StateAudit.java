package dev.lockstep.raft.jackson;

import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds what a snapshot cannot restore faithfully, and reports it once for each place in the
 * state's types. These are only warnings, because the logic may never depend on the difference.
 * Records pass their collections on as values, so one that is a component may be held twice until
 * it is seen to change. This class is thread-safe, and reads only what a {@link Capture} has fixed.
 */
final class StateAudit {
    private static final Logger LOG = LoggerFactory.getLogger(JsonStateMachine.class);

    /** No method tells whether a collection can be modified, but libraries name them alike. */
    private static final Pattern READ_ONLY_NAME =
            Pattern.compile("Immutable|Unmodifiable|Empty|Singleton|CopiesList|Persistent");

    private static final ClassValue<Boolean> READ_ONLY =
            new ClassValue<>() {
                @Override
                protected Boolean computeValue(Class<?> type) {
                    return READ_ONLY_NAME.matcher(type.getName()).find();
                }
            };

    private record Place(Layout layout, boolean heldTwice) {}

    private interface Visitor {
        /** Returns whether to visit the value's contents too. */
        boolean visit(Layout layout, int slot);
    }

    /** Bounds the collections that one audit keeps reachable until the next. */
    private static final int MAX_WATCHED = 1024;

    private final Map<Place, String> findings = new LinkedHashMap<>();

    /** The fingerprints of the components that the last capture held twice, by identity. */
    private volatile Map<Object, Long> watched = Map.of();

    /** Returns the warnings so far. */
    synchronized List<String> findings() {
        return List.copyOf(findings.values());
    }

    /**
     * Reports the findings of a capture.
     *
     * @return the arrays, and the records that can hold arrays, that the state holds more than
     *     once, by identity. A snapshot keeps those shared
     */
    Set<Object> check(Capture capture) {
        // An identity map of all collections would need several times the heap of the capture, so
        // a first pass finds the few identity hashes that occur twice.
        IntStream.Builder identities = IntStream.builder();
        Set<Layout> hashed = new HashSet<>();
        visitAll(
                capture,
                (layout, slot) -> {
                    if (layout.isKeyed()
                            && !hashed.contains(layout)
                            && isHashTable(capture, layout, slot)) {
                        hashed.add(layout);
                        report(new Place(layout, false), () -> hashTable(capture, slot));
                    }
                    if (identityMatters(capture, layout, slot)) {
                        identities.add(System.identityHashCode(capture.value(slot)));
                    }
                    return true;
                });
        int[] sorted = identities.build().toArray();
        Arrays.sort(sorted);
        int[] repeated =
                IntStream.range(1, sorted.length)
                        .filter(i -> sorted[i] == sorted[i - 1])
                        .map(i -> sorted[i])
                        .toArray();
        Map<Object, Long> before = watched;
        watched = Map.of();
        return repeated.length == 0 ? Set.of() : findHeldTwice(capture, repeated, before);
    }

    @SuppressWarnings("IdentityHashMapUsage") // an empty map compares nothing
    private Set<Object> findHeldTwice(Capture capture, int[] identities, Map<Object, Long> before) {
        IdentityHashMap<Object, Integer> first = new IdentityHashMap<>();
        Set<Object> components = Collections.newSetFromMap(new IdentityHashMap<>());
        Map<Object, Long> now = new IdentityHashMap<>();
        Set<Object> writable = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<Object> shared = Collections.newSetFromMap(new IdentityHashMap<>());
        visitAll(
                capture,
                (layout, slot) -> {
                    Object value = capture.original(slot);
                    if (!identityMatters(capture, layout, slot)
                            || Arrays.binarySearch(identities, System.identityHashCode(value))
                                    < 0) {
                        return true;
                    }
                    Integer other = first.putIfAbsent(value, slot);
                    if (layout.shape.isReadOnly() && !writable.contains(value)) {
                        return true;
                    }
                    writable.add(value);
                    if (layout.isComponent) {
                        components.add(value);
                    }
                    if (other != null && layout.isCollection()) {
                        if (!components.contains(value)
                                || hasChanged(capture, layout, slot, before, now)) {
                            report(new Place(layout, true), () -> heldTwice(capture, other, slot));
                        }
                        return !components.contains(value) || layout.holdsArrays;
                    } else if (other != null) {
                        shared.add(value);
                        return false;
                    }
                    return true;
                });
        watched = now;
        return shared;
    }

    private static boolean hasChanged(
            Capture capture,
            Layout layout,
            int slot,
            Map<Object, Long> before,
            Map<Object, Long> now) {
        Object collection = capture.original(slot);
        if (layout.holdsArrays || now.size() == MAX_WATCHED || now.containsKey(collection)) {
            return false; // each capture has its own stand-ins for arrays
        }
        long fingerprint = 0;
        int start = capture.resolve(slot);
        for (int at = start; at < capture.next(start); at++) {
            fingerprint = 31 * fingerprint + System.identityHashCode(capture.value(at));
        }
        now.put(collection, fingerprint);
        return before.getOrDefault(collection, fingerprint) != fingerprint;
    }

    /** Reports an array that a restore cannot keep shared. */
    void sharedArrayIsCopied(Capture capture, Layout place, int slot) {
        report(
                new Place(place, true),
                () ->
                        StatePath.of(capture, slot)
                                + " is an array that the state also holds outside this record,"
                                + " but the record's constructor copies it, so a restore yields"
                                + " two. If apply modifies it or compares it by identity, as a"
                                + " record's equals does, a restored replica diverges. Hold the"
                                + " record in both places, or remove the copy");
    }

    private synchronized void report(Place place, Supplier<String> warning) {
        if (!findings.containsKey(place)) {
            String text = warning.get();
            findings.put(place, text);
            LOG.warn("{}", text);
        }
    }

    private static String hashTable(Capture capture, int slot) {
        return StatePath.of(capture, slot)
                + " is a hash table ("
                + capture.original(slot).getClass().getName()
                + "), whose order a snapshot does not keep. If apply depends on that order, a"
                + " restored replica diverges. Create a tree or linked set or map instead, and in"
                + " place of Set.copyOf write Collections.unmodifiableSet(new TreeSet<>(set))";
    }

    private static String heldTwice(Capture capture, int first, int second) {
        String path = StatePath.of(capture, first);
        return (first == second
                        ? path + " is held twice, as part of a shared collection"
                        : StatePath.of(capture, second) + " is the same object as " + path)
                + ", but a snapshot restores two. If apply modifies it, a restored replica"
                + " diverges. Store a copy in one place, such as a new ArrayList, TreeSet or TreeMap";
    }

    private static boolean identityMatters(Capture capture, Layout layout, int slot) {
        return !layout.isCollection() || isModifiable(capture, slot);
    }

    private static boolean isModifiable(Capture capture, int slot) {
        Object value = capture.original(slot);

        return (value instanceof Collection<?> || value instanceof Map<?, ?>)
                && !READ_ONLY.get(value.getClass());
    }

    private static boolean isHashTable(Capture capture, Layout layout, int slot) {
        Object value = capture.original(slot);
        if (capture.isConstant(slot)) {
            return (value instanceof Map<?, ?> map ? map.size() : ((Set<?>) value).size()) > 1;
        }
        if (capture.resolve(slot) != slot
                || capture.order(slot) != Order.CANONICAL
                || value instanceof LazilyOrdered
                || value instanceof EnumMap<?, ?>
                || value instanceof EnumSet<?>) {
            return false;
        }
        if (value instanceof HashMap<?, ?> || value instanceof HashSet<?>) {
            return true;
        }
        if (Capturer.isImmutable(value.getClass())) {
            return capture.count(layout, slot) > 1;
        }
        // A view hides what it wraps. It is harmless while it has the order of a restored one.
        return !layout.parts[0].mutable && !isSorted(capture, layout, slot);
    }

    private static boolean isSorted(Capture capture, Layout layout, int slot) {
        int previous = -1;
        for (int at = Capture.firstItem(layout, slot); at < capture.next(slot); ) {
            if (previous >= 0
                    && layout.parts[0].shape.compare(capture.value(previous), capture.value(at))
                            > 0) {
                return false;
            }
            previous = at;
            at = layout.kind == Layout.Kind.MAP ? capture.next(at + 1) : at + 1;
        }
        return true;
    }

    /** Visits the slots of all collections, arrays, and records that can hold arrays. */
    private static void visitAll(Capture capture, Visitor visitor) {
        visit(capture, capture.root, 0, new HashSet<>(), visitor);
    }

    private static void visit(
            Capture capture, Layout declared, int slot, Set<Integer> followed, Visitor visitor) {
        if (!declared.mutable || capture.value(slot) == null) {
            return;
        }
        Layout layout = declared.of(capture.value(slot));
        boolean visited =
                layout.isCollection()
                        || (layout.holdsArrays && layout.kind != Layout.Kind.OPTIONAL);
        if ((visited && !visitor.visit(layout, slot)) || layout.kind == Layout.Kind.COPIED) {
            return;
        }
        int start = capture.resolve(slot);
        // One more visit shows all that a shared collection makes the state hold twice.
        boolean reported = isModifiable(capture, slot) && !layout.shape.isReadOnly();
        if (start != slot && ((reported && !layout.holdsArrays) || !followed.add(start))) {
            return;
        }
        int at = Capture.firstItem(layout, start);
        for (int end = capture.next(start); at < end; ) {
            for (Layout part : layout.parts) {
                if (part.mutable || layout.kind != Layout.Kind.RECORD) {
                    visit(capture, part, at, followed, visitor);
                    at = capture.next(at);
                }
            }
        }
    }
}
