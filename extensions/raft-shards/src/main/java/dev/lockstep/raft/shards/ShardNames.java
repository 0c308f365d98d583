package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.LogText;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of a set's groups. A shard's name includes the count, so a process with a wrong count
 * cannot send a key to a wrong shard.
 *
 * <p>Other modules recognize these groups by their names, and must follow any change: {@code
 * ShardRemedies} in raft-core, {@code ShardOperations} in raft-admin, {@code ShardGroups} in
 * raft-cli, {@code MemberAdvice} in raft-storage-tools, {@code HostMeters} in
 * raft-metrics-micrometer, and {@code ShardChecks} and {@code ShardsServer} in raft-harness.
 */
record ShardNames(String set, int count) {
    static final int MAX_COUNT = 4096;

    /** Leaves enough of a group name's 64 characters for the longest suffix. */
    private static final Pattern SET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,47}");

    private static final Pattern SUFFIX = Pattern.compile("-(0|[1-9]\\d{0,3})-of-([1-9]\\d{0,3})");

    ShardNames {
        checkName(set);
        if (count < 1 || count > MAX_COUNT) {
            throw new IllegalArgumentException(
                    "the shard count must be 1 to " + MAX_COUNT + ": " + count);
        }
    }

    private static void checkName(String set) {
        if (!SET.matcher(set).matches()) {
            throw new IllegalArgumentException(
                    "the name of a shard set must have 1 to 48 characters from A-Z a-z 0-9 . _ -"
                            + " and start with a letter or digit: '"
                            + LogText.escape(set)
                            + "'");
        }
    }

    static String directoryOf(String set) {
        checkName(set);
        return set + "-directory";
    }

    String directory() {
        return directoryOf(set);
    }

    String attribute() {
        return "shards." + set;
    }

    String group(int shard) {
        return set + "-" + Objects.checkIndex(shard, count) + "-of-" + count;
    }

    /**
     * Returns the number of a stored shard, or -1 if the name belongs to no shard of this set.
     *
     * @throws IllegalStateException if the shard was created with another count
     */
    int numberOf(String group) {
        Matcher suffix = SUFFIX.matcher(group.startsWith(set) ? group.substring(set.length()) : "");
        if (!suffix.matches()) {
            return -1;
        }
        int stored = Integer.parseInt(suffix.group(2));
        if (stored != count) {
            throw new IllegalStateException(otherCount(stored));
        }
        int shard = Integer.parseInt(suffix.group(1));
        return shard < count ? shard : -1;
    }

    String otherCount(int actual) {
        return ("'%s' has %d shards elsewhere or on disk, but this host is configured"
                        + " for %d. The count cannot change, because keys would move to other"
                        + " shards. No data was changed. Restart with the count that the set"
                        + " was created with")
                .formatted(set, actual, count);
    }
}
