package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.quorum.ZoneSpread;
import dev.lockstep.raft.runtime.logging.Loggers;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A host's own attributes. Immutable, and small enough for one message on any transport. */
public final class HostAttributes {
    public static final HostAttributes NONE = new HostAttributes(Map.of(), null);

    private static final Logger LOG = Loggers.of(HostAttributes.class);
    private static final int MAX_KEYS = 32;
    private static final int MAX_BYTES = 2048;

    private final Map<String, String> values;

    /** Not among the values, because it travels with the {@link HostCapabilities}. */
    private final @Nullable String zone;

    private HostAttributes(Map<String, String> values, @Nullable String zone) {
        this.zone = zone;
        this.values = Collections.unmodifiableMap(values);
    }

    /** Returns a copy with the key set, or removed if the value is empty. */
    public HostAttributes with(String key, String value) {
        if (key.isEmpty()) {
            throw new IllegalArgumentException("a host attribute needs a key that is not empty");
        }
        if (ReservedAttributes.isInternal(key)) {
            throw new IllegalArgumentException(
                    "attribute "
                            + key
                            + " was not advertised: Lockstep sets it; choose a key that does not"
                            + " start with 'lockstep.'");
        }
        HostAttributes next = set(key, value);
        String old = values.getOrDefault(key, value);
        if (!old.equals(value)
                && (ReservedAttributes.isUsable(key, old)
                        || ReservedAttributes.isUsable(key, value))) {
            LOG.warn(
                    "The host attribute '{}', which Lockstep reads, changed from '{}' to '{}'."
                            + " Lockstep uses '{}'. Choose another key for the application's own data",
                    key,
                    old,
                    value,
                    Objects.toString(ReservedAttributes.get(next.values, key), ""));
        }
        return next;
    }

    private HostAttributes set(String key, String value) {
        Map<String, String> next = new TreeMap<>(values);
        if (value.isEmpty()) {
            next.remove(key);
        } else {
            next.put(key, value);
        }
        String movedKey = ReservedAttributes.movedKey(key);
        String used = ReservedAttributes.get(values, key);
        if (used != null && ReservedAttributes.isUsable(key, used)) {
            boolean wasMoved = next.remove(movedKey) != null;
            if (value.isEmpty() && wasMoved) {
                next.put(key, used);
            } else if (!value.isEmpty() && !ReservedAttributes.isUsable(key, value)) {
                next.put(movedKey, used);
            }
        }
        checkLimits(key, next);
        return new HostAttributes(next, zone);
    }

    private static void checkLimits(String key, Map<String, String> all) {
        Map<String, String> next = new TreeMap<>(all);
        next.keySet().removeIf(ReservedAttributes::isMovedKey);
        long bytes =
                next.entrySet().stream()
                        .mapToLong(each -> size(each.getKey()) + size(each.getValue()))
                        .sum();
        if (next.size() > MAX_KEYS || bytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "attribute "
                            + key
                            + " was not advertised: a host may have "
                            + MAX_KEYS
                            + " attributes of "
                            + MAX_BYTES
                            + " bytes in total, not "
                            + next.size()
                            + " of "
                            + bytes
                            + "; keep larger data in a state machine");
        }
    }

    /** Returns a copy with the application version set. */
    public HostAttributes withApplicationVersion(int version) {
        if (version < 1) {
            throw new IllegalArgumentException(
                    "the application version must be at least 1: " + version);
        }
        return set(ReservedAttributes.APPLICATION_VERSION, Integer.toString(version));
    }

    /** Returns a copy with the zone set. */
    public HostAttributes withZone(String name) {
        return new HostAttributes(values, ZoneSpread.checkName(name));
    }

    @Nullable String zone() {
        return zone;
    }

    private static long size(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    public Map<String, String> values() {
        return values;
    }
}
