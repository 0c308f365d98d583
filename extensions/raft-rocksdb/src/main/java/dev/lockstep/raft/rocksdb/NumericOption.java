package dev.lockstep.raft.rocksdb;

import java.math.BigInteger;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks a number as RocksDB reads it. Its parser takes the leading digits and one letter for a
 * unit, ignores the rest, and overflows silently. A value with which a store runs is never refused
 * or changed, because a released program may set it.
 */
final class NumericOption {
    private static final String RATE_LIMIT = "rate_limiter_bytes_per_sec";

    /** The flush of one row writes over 2 KiB, so it takes seconds at this rate. */
    private static final long MIN_RATE_BYTES = 1 << 10;

    /** The flush of a full write buffer takes a minute at this rate. */
    private static final long LOW_RATE_BYTES = 1 << 20;

    /** RocksDB starts a thread for each job, and aborts if it cannot. This is Linux's pid_max. */
    private static final long MAX_JOBS = 32_768;

    private static final Set<String> OF_32_BITS =
            Set.of(
                    "level0_file_num_compaction_trigger",
                    "level0_slowdown_writes_trigger",
                    "level0_stop_writes_trigger",
                    "max_background_jobs",
                    "max_open_files",
                    "max_write_buffer_number",
                    "target_file_size_multiplier");

    private static final Set<String> FRACTIONS =
            Set.of("max_bytes_for_level_multiplier", "memtable_prefix_bloom_size_ratio");

    private static final Set<String> SECONDS =
            Set.of("periodic_compaction_seconds", "stats_dump_period_sec");

    private NumericOption() {}

    /**
     * Checks a value, before RocksDB's parser sees it.
     *
     * @return a warning, if the value works but probably not as intended
     * @throws IllegalArgumentException if no store can work with it
     */
    static Optional<String> check(String name, String value) {
        String option = "the RocksDB option " + name + "=" + value;
        if (FRACTIONS.contains(name)) {
            return value.matches("(\\d+\\.?\\d*|\\.\\d+)([eE]\\d+)?")
                    ? Optional.empty()
                    : Optional.of(option + " is not a decimal number, and is read only in part");
        }
        boolean isInt = OF_32_BITS.contains(name);
        Matcher parts =
                Pattern.compile(isInt ? "(\\d+)([kmg]?)(.*)" : "(\\d+)([kmgt]?)(.*)")
                        .matcher(value.toLowerCase(Locale.ROOT));
        if (!parts.matches()) {
            return Optional.empty(); // a word, or -1
        }
        String unit = parts.group(2);
        BigInteger written = new BigInteger(parts.group(1)).shiftLeft(10 * " kmgt".indexOf(unit));
        long read = isInt ? written.intValue() : written.longValue();
        boolean isSeconds = SECONDS.contains(name);
        boolean isMisread =
                written.bitLength() > (isInt ? Integer.SIZE - 1 : Long.SIZE)
                        || !(unit + parts.group(3))
                                .matches(isSeconds ? "k?|s|\\.0*" : "([kmgt]i?)?b?|\\.0*");
        String advice =
                isSeconds
                        ? "Write a whole number of seconds"
                        : "Write a whole number with at most one unit, such as 1536M for 1.5G";
        Optional<String> misreading =
                isMisread ? Optional.of("is read as " + read + ". " + advice) : Optional.empty();

        Optional<String> unmet = unmetRequirement(name, read);
        if (unmet.isPresent()) {
            throw new IllegalArgumentException(
                    option
                            + " cannot work: "
                            + unmet.get()
                            + misreading.map(text -> ". It " + text).orElse(""));
        }
        if (!isMisread && name.equals(RATE_LIMIT) && read < LOW_RATE_BYTES) {
            return Optional.of(
                    option
                            + " is under 1 MiB per second, so writes and snapshots may stall for minutes");
        }
        return misreading.map(text -> option + " " + text);
    }

    private static Optional<String> unmetRequirement(String name, long value) {
        return switch (name) {
            case RATE_LIMIT ->
                    unless(
                            value >= MIN_RATE_BYTES,
                            "it must be at least 1K. For no limit, omit the option");
            case "keep_log_file_num" -> unless(value != 0, "it must be at least 1");
            case "max_background_jobs" ->
                    unless(
                            value > Integer.MIN_VALUE && value <= MAX_JOBS,
                            "each job needs a thread");
            default -> Optional.empty();
        };
    }

    private static Optional<String> unless(boolean isMet, String requirement) {
        return isMet ? Optional.empty() : Optional.of(requirement);
    }
}
