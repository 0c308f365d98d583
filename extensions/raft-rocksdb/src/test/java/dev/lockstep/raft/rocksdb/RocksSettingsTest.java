package dev.lockstep.raft.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RocksSettingsTest {
    private static final RocksSettings HASHED = RocksSettings.defaults();
    private static final RocksSettings UNHASHED = HASHED.withoutRowHash();

    @TempDir Path root;

    private OptionalLong run(String store, RocksSettings settings, Consumer<Transaction> command)
            throws IOException {
        try (var machine = new ScriptedMachine(root.resolve(store), settings)) {
            machine.open();
            machine.run(command);
            machine.commit(List.of());
            assertThat(machine.hasExistingData()).isTrue();
            assertThat(machine.stateHasher() != null).isEqualTo(machine.stateHash().isPresent());
            return machine.stateHash();
        }
    }

    private static Consumer<Transaction> put(String key, String value) {
        return tx -> tx.put(Payload.of(key), Payload.of(value));
    }

    @Test
    void hashIsComputedAgainAfterWritesWithoutIt() throws IOException {
        run("changed", HASHED, put("a", "old").andThen(put("b", "gone")));

        OptionalLong unhashed =
                run(
                        "changed",
                        UNHASHED,
                        put("a", "new")
                                .andThen(tx -> assertThat(tx.delete(Payload.of("b"))).isTrue()));

        assertThat(unhashed).isEmpty();
        assertThat(run("changed", HASHED, put("c", "last")))
                .isPresent()
                .isEqualTo(run("direct", HASHED, put("a", "new").andThen(put("c", "last"))));
    }

    @Test
    void hashedStoreRestoresACheckpointOfAnUnhashedOne() throws IOException {
        try (var source = new ScriptedMachine(root.resolve("source"), UNHASHED);
                var target = new ScriptedMachine(root.resolve("target"), HASHED)) {
            source.open();
            source.run(put("a", "1"));
            source.commit(List.of());
            source.checkpoint(root.resolve("checkpoint"));

            target.open();
            target.restoreCheckpoint(root.resolve("checkpoint"));
            target.commit(List.of());

            assertThat(target.stateHash()).isEqualTo(run("direct", HASHED, put("a", "1")));
        }
    }

    @Test
    void optionsReachRocksDbBesideThoseThatSafetyNeeds() throws IOException {
        RocksSettings tuned =
                HASHED.withOption("compression", "kZSTD")
                        .withOption("max_background_jobs", "3")
                        .withOption("block_size", "16384");

        run("store", tuned, put("a", "1"));

        try (Stream<Path> files = Files.walk(root)) {
            Path options =
                    files.filter(file -> file.getFileName().toString().startsWith("OPTIONS-"))
                            .max(Comparator.naturalOrder())
                            .orElseThrow();
            assertThat(Files.readAllLines(options))
                    .map(String::strip)
                    .contains("compression=kZSTD", "max_background_jobs=3", "block_size=16384")
                    .contains("atomic_flush=true", "format_version=6", "max_open_files=512");
        }
    }

    @Test
    void storeReadsFilesWithWholeAndWithPartitionedFilters() throws IOException {
        RocksSettings whole = HASHED.withOption("partition_filters", "false");
        run("store", whole, put("a", "1"));
        String log = Files.readString(root.resolve("store/db-0/LOG"), ISO_8859_1);
        assertThat(log).contains("partition_filters: 0").doesNotContain("partition_filters: 1");

        run("store", HASHED, put("b", "2"));

        for (RocksSettings settings : List.of(whole, HASHED)) {
            run("store", settings, tx -> assertThat(tx.get(Payload.of("a"))).isNotNull());
            run("store", settings, tx -> assertThat(tx.get(Payload.of("b"))).isNotNull());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"atomic_flush", "comparator", "compaction_style", "ttl", "wal_dir"})
    void optionThatCouldLoseRowsIsRefused(String name) {
        assertThatThrownBy(() -> HASHED.withOption(name, "0"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(name + "' cannot be set")
                .hasMessageContaining("compression");
    }

    @ParameterizedTest
    @CsvSource({
        "write_buffer_size, 1.5G, is read as 1.",
        "max_compaction_bytes, 2_000_000, is read as 2.",
        "max_bytes_for_level_base, 3e9, is read as 3.",
        "max_open_files, 4G, is read as 0.",
        "periodic_compaction_seconds, 7d, is read as 7.",
        "stats_dump_period_sec, 1m, is read as 1048576.",
        "max_bytes_for_level_multiplier, 1K, only in part",
        "rate_limiter_bytes_per_sec, 1K, under 1 MiB"
    })
    void doubtfulValueIsAcceptedWithAWarning(String name, String value, String warning) {
        assertThat(HASHED.withOption(name, value).options()).containsEntry(name, value);
        assertThat(NumericOption.check(name, value).orElseThrow())
                .contains(name + "=" + value, warning);
    }

    @ParameterizedTest
    @CsvSource({
        "write_buffer_size, 64MiB",
        "write_buffer_size, 64mb",
        "hard_pending_compaction_bytes_limit, 1T",
        "max_open_files, -1",
        "max_open_files, 2147483647",
        "max_background_jobs, 96",
        "keep_log_file_num, 1",
        "periodic_compaction_seconds, 18446744073709551614",
        "stats_dump_period_sec, 600s",
        "memtable_prefix_bloom_size_ratio, 0.02",
        "rate_limiter_bytes_per_sec, 1M",
        "info_log_level, INFO_LEVEL",
        "bottommost_compression, kDisableCompressionOption"
    })
    void valueThatIsReadAsWrittenHasNoWarning(String name, String value) {
        assertThat(HASHED.withOption(name, value).options()).containsEntry(name, value);
        assertThat(NumericOption.check(name, value)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "compression, zip",
        "max_open_files, many",
        "block_size, 0",
        "partition_filters, no",
        "rate_limiter_bytes_per_sec, 0",
        "rate_limiter_bytes_per_sec, 0.5G",
        "rate_limiter_bytes_per_sec, 12.5M",
        "rate_limiter_bytes_per_sec, 18446744073709551615",
        "keep_log_file_num, 0",
        "max_background_jobs, 1G",
        "max_background_jobs, 2G",
        "max_bytes_for_level_multiplier, nan",
        "max_bytes_for_level_multiplier, inf",
        "compression, kDisableCompressionOption",
        "bottommost_compression, kCustomCompression80",
        "write_buffer_size, -1",
        "compression, kXpressCompression",
        "compression, kZSTD;compaction_style=kCompactionStyleFIFO"
    })
    void invalidValueIsRefused(String name, String value) {
        assertThatThrownBy(() -> HASHED.withOption(name, value))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(name + "=" + value);
    }
}
