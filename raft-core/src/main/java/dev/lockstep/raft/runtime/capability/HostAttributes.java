package dev.lockstep.raft.runtime.capability;

import dev.lockstep.raft.model.ZoneSpread;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A host's own attributes. Immutable, and small enough for one message on any transport. */
public final class HostAttributes {
    public static final HostAttributes NONE = new HostAttributes(Map.of(), null);

    static final String APPLICATION_VERSION = "application-version";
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
        Map<String, String> next = new TreeMap<>(values);
        if (value.isEmpty()) {
            next.remove(key);
        } else {
            next.put(key, value);
        }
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
        return new HostAttributes(next, zone);
    }

    /** Returns a copy with the application version set. */
    public HostAttributes withApplicationVersion(int version) {
        if (version < 1) {
            throw new IllegalArgumentException(
                    "the application version must be at least 1: " + version);
        }
        return with(APPLICATION_VERSION, Integer.toString(version));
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
