package dev.lockstep.raft.runtime.options;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The values that were set at run time, by {@code KEY} or {@code groups.NAME.KEY}. Immutable.
 *
 * <p>A group takes each option from the first of: its own override, its configured value if that
 * differs from the host's, the host's override, and the host's configured value.
 */
public final class Overrides {
    public static final String MEMORY = "memory-bytes";
    public static final String SNAPSHOT_RATE = "storage.snapshot-bytes-per-second";
    public static final Overrides NONE = new Overrides(new TreeMap<>());

    private static final String GROUPS = "groups.";
    private static final int MAX_VALUES = 10_000;
    private static final int MAX_VALUE_CHARS = 64;

    private final SortedMap<String, String> values;

    private Overrides(SortedMap<String, String> values) {
        this.values = values;
    }

    /** Returns the keys that can be set for the host. */
    public static List<String> changeableKeys() {
        List<String> keys = new ArrayList<>(List.of(MEMORY, SNAPSHOT_RATE));
        GroupKey.ALL.stream().filter(GroupKey::isChangeable).forEach(key -> keys.add(key.name()));
        Collections.sort(keys);
        return keys;
    }

    public SortedMap<String, String> values() {
        return Collections.unmodifiableSortedMap(values);
    }

    /**
     * Returns a copy with a change.
     *
     * @throws IllegalArgumentException if a key cannot change or a value is malformed
     */
    public Overrides with(Map<String, String> set, Collection<String> reset) {
        SortedMap<String, String> next = new TreeMap<>(values);
        for (String key : reset) {
            checkKey(key);
            if (set.containsKey(key)) {
                throw new IllegalArgumentException(key + " is both set and reset; choose one");
            }
            next.remove(key);
        }
        set.forEach(
                (key, value) -> {
                    checkKey(key);
                    checkValue(key, value);
                    next.put(key, OptionText.strip(value));
                });
        if (next.size() > MAX_VALUES) {
            throw new IllegalArgumentException(
                    "a host keeps at most "
                            + MAX_VALUES
                            + " changed options; reset some, or set the option for the host");
        }
        return new Overrides(next);
    }

    private static void checkKey(String key) {
        String option = optionOf(key);
        if (!changeableKeys().contains(option)) {
            throw new IllegalArgumentException(
                    GroupKey.named(option) != null
                            ? option
                                    + " cannot change at run time; change the configuration and"
                                    + " restart the hosts one at a time"
                            : "'"
                                    + key
                                    + "' is not an option that can change at run time; those are "
                                    + String.join(", ", changeableKeys()));
        }
        if (groupOf(key) != null && GroupKey.named(option) == null) {
            throw new IllegalArgumentException(
                    option + " limits all groups together; set it for the host");
        }
    }

    private static void checkValue(String key, String value) {
        try {
            if (value.length() > MAX_VALUE_CHARS) {
                throw new IllegalArgumentException("the value is too long");
            }
            GroupKey option = GroupKey.named(optionOf(key));
            if (option != null && option.isChangeable()) {
                option.setter().accept(RaftOptions.defaults().with(), value);
            } else if (key.equals(MEMORY) && memoryBytes(value) < MemoryBudget.MIN_LIMIT_BYTES) {
                throw new IllegalArgumentException("the budget must be at least 1 MiB");
            } else if (key.equals(SNAPSHOT_RATE) && OptionText.longBytes(value) < 0) {
                throw new IllegalArgumentException("the rate must be positive, or 0 for no limit");
            }
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new IllegalArgumentException(key + ": " + e.getMessage(), e);
        }
    }

    private static @Nullable GroupId groupOf(String key) {
        int dot = key.lastIndexOf('.');
        return key.startsWith(GROUPS) && dot > GROUPS.length()
                ? GroupId.of(key.substring(GROUPS.length(), dot))
                : null;
    }

    private static String optionOf(String key) {
        return groupOf(key) == null ? key : key.substring(key.lastIndexOf('.') + 1);
    }

    /** Returns the groups that have overrides of their own. */
    public Set<GroupId> groups() {
        Set<GroupId> groups = new TreeSet<>();
        for (String key : values.keySet()) {
            GroupId group = groupOf(key);
            if (group != null) {
                groups.add(group);
            }
        }
        return groups;
    }

    /** Returns false only if the group has no override of its own. */
    public boolean mayName(GroupId group) {
        String prefix = GROUPS + group.name() + ".";
        return !values.subMap(prefix, prefix + Character.MAX_VALUE).isEmpty();
    }

    public long memoryBytes(long configured) {
        String value = values.get(MEMORY);
        return value == null ? configured : memoryBytes(value);
    }

    private static long memoryBytes(String value) {
        return OptionText.isAuto(value)
                ? MemoryBudget.defaultLimitBytes()
                : OptionText.longBytes(value);
    }

    public long snapshotBytesPerSecond(long configured) {
        String value = values.get(SNAPSHOT_RATE);
        return value == null ? configured : OptionText.longBytes(value);
    }

    /**
     * Returns the options in effect for a group, or for the host if the group is null.
     *
     * @param own the configured options of that group or host
     * @param host the configured options of the host
     * @throws IllegalArgumentException if a value is out of range or conflicts with another
     */
    public RaftOptions apply(@Nullable GroupId group, RaftOptions own, RaftOptions host) {
        if (values.isEmpty()) {
            return own;
        }
        RaftOptions.Builder builder = own.with();
        for (GroupKey key : GroupKey.ALL) {
            if (key.isChangeable()) {
                String configured = key.in(own);
                String value =
                        configured.equals(key.in(host))
                                ? values.getOrDefault(key.name(), configured)
                                : configured;
                key.setter()
                        .accept(
                                builder,
                                group == null
                                        ? value
                                        : values.getOrDefault(
                                                GROUPS + group.name() + "." + key.name(), value));
            }
        }
        return builder.build();
    }
}
