package dev.lockstep.checks.lifecycle;

import java.util.List;
import java.util.Map;

/**
 * A supported way to run Lockstep. So that one scenario fits all, each has group {@code a} on n1,
 * n2 and n3, group {@code b} on n2 and n3, and another group than {@code a} on n1. A witness is n3,
 * and n6 and n7 are unused. Shards place their own groups, so they have scenarios of their own.
 */
enum SetUp {
    THREE_HOSTS_JSON(Layout.THREE_HOSTS, Application.JSON),
    THREE_HOSTS_ROCKSDB(Layout.THREE_HOSTS, Application.ROCKSDB),
    WITNESS_JSON(Layout.WITNESS, Application.JSON),
    WITNESS_ROCKSDB(Layout.WITNESS, Application.ROCKSDB),
    FIVE_HOSTS_JSON(Layout.FIVE_HOSTS, Application.JSON),
    FIVE_HOSTS_ROCKSDB(Layout.FIVE_HOSTS, Application.ROCKSDB),
    SHARDS_JSON(Layout.SHARDS, Application.JSON),
    SHARDS_ROCKSDB(Layout.SHARDS, Application.ROCKSDB);

    @SuppressWarnings("ImmutableEnumChecker") // its collections are unmodifiable
    final Layout layout;

    @SuppressWarnings("ImmutableEnumChecker") // a factory without state
    final Application application;

    SetUp(Layout layout, Application application) {
        this.layout = layout;
        this.application = application;
    }

    boolean isSharded() {
        return layout.equals(Layout.SHARDS);
    }

    /** The initial voters of each group, and which of them are witnesses. */
    record Layout(Map<String, List<String>> voters, List<String> witnesses) {
        private static final List<String> THREE = List.of("n1", "n2", "n3");

        static final Layout THREE_HOSTS = new Layout(Map.of("a", THREE, "b", THREE), List.of());
        static final Layout SHARDS = new Layout(Map.of(), List.of());
        static final Layout WITNESS = new Layout(THREE_HOSTS.voters(), List.of("n3"));
        static final Layout FIVE_HOSTS =
                new Layout(
                        Map.of(
                                "a", THREE,
                                "b", List.of("n2", "n3", "n4"),
                                "c", List.of("n3", "n4", "n5"),
                                "d", List.of("n1", "n4", "n5"),
                                "e", List.of("n1", "n2", "n5")),
                        List.of());
    }
}
