package dev.lockstep.raft.runtime.capability;

import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The attribute keys that Lockstep uses.
 *
 * <p>Three have no prefix, and applications may set them: to name a proxy, or for a purpose of
 * their own. The form of the value tells which. In the second case Lockstep's value moves to the
 * key with the prefix {@code lockstep.}, until the application removes its own.
 */
public final class ReservedAttributes {
    public static final String ADMIN = "admin";
    public static final String CLIENT = "client";
    static final String APPLICATION_VERSION = "application-version";

    private static final String PREFIX = "lockstep.";
    private static final Map<String, Pattern> FORMS =
            Map.of(
                    ADMIN, Pattern.compile("(?i)https?://[^/\\s]+/?"),
                    CLIENT, Pattern.compile("[^/\\s]+:\\d+"),
                    APPLICATION_VERSION, Pattern.compile("\\d+"));

    private ReservedAttributes() {}

    /** Returns the value that Lockstep uses for one of the keys without a prefix. */
    public static @Nullable String get(Map<String, String> attributes, String key) {
        String moved = attributes.get(movedKey(key));
        return moved != null ? moved : attributes.get(key);
    }

    static String movedKey(String key) {
        return PREFIX + key;
    }

    static boolean isMovedKey(String key) {
        return key.startsWith(PREFIX) && FORMS.containsKey(key.substring(PREFIX.length()));
    }

    /** Returns whether Lockstep reads this key and can use this value. */
    static boolean isUsable(String key, String value) {
        Pattern form = FORMS.get(key);
        return form != null && form.matcher(value).matches();
    }

    /** Returns whether only Lockstep may set this key. */
    static boolean isInternal(String key) {
        return isMovedKey(key)
                || HostCapabilities.isHidden(key)
                || CapabilityTable.isObservation(key)
                || key.equals(AttributeExchange.TIMEOUTS);
    }
}
