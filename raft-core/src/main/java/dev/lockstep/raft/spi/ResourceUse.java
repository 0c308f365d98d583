package dev.lockstep.raft.spi;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An immutable view of one resource that several owners share.
 *
 * @param name the resource, such as {@code memory/requests} or {@code log-disk}
 * @param unit {@link #BYTES}, or a plural noun for what is counted
 * @param used the total of all owners
 * @param limit the most that all owners may hold, or 0 if there is no limit
 * @param owners the ten owners that hold the most, largest first
 */
public record ResourceUse(String name, String unit, long used, long limit, List<Owner> owners) {
    /** The unit of memory and disk space. */
    public static final String BYTES = "bytes";

    private static final int MAX_OWNERS = 10;

    /**
     * What one owner holds.
     *
     * @param name the kind and name of the owner, such as {@code group orders}
     * @param used the amount, in the resource's unit
     */
    public record Owner(String name, long used) {}

    /** Keeps the ten largest of the owners that hold anything. */
    public ResourceUse {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(unit, "unit");
        owners =
                owners.stream()
                        .filter(owner -> owner.used() > 0)
                        .sorted(
                                Comparator.comparingLong(Owner::used)
                                        .reversed()
                                        .thenComparing(Owner::name))
                        .limit(MAX_OWNERS)
                        .toList();
    }

    /** Creates a view from the amounts of all owners, by name. */
    public static ResourceUse of(
            String name, String unit, long used, long limit, Map<String, Long> byOwner) {
        return new ResourceUse(
                name,
                unit,
                used,
                limit,
                byOwner.entrySet().stream()
                        .map(each -> new Owner(each.getKey(), each.getValue()))
                        .toList());
    }
}
