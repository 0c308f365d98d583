package dev.lockstep.examples.kv;

import dev.lockstep.raft.config.ConfigEntry;
import dev.lockstep.raft.config.ConfigLoader;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Refuses a secret, or the path of a secret, key or certificate, whose value is blank. That is
 * usually an unset variable, and must not turn a check off.
 */
final class EmptySecrets {
    private static final Pattern HOST_SECRET =
            Pattern.compile(
                    "admin\\.token(-file)?"
                            + "|(admin\\.)?tls\\.(certificate|key|trusted|\\w+-store)");

    private static final List<String> SECRETS =
            Stream.concat(
                            Stream.of(
                                    "requirepass",
                                    "requirepass-file",
                                    "redis-tls-certificate",
                                    "redis-tls-key"),
                            ConfigLoader.keys().stream().filter(HOST_SECRET.asMatchPredicate()))
                    .toList();

    /** The latest entry of each key that matters here. */
    private final Map<String, ConfigEntry> latest = new TreeMap<>();

    /** Records any entry, with its variables expanded. It overrides earlier ones of its key. */
    void record(ConfigEntry entry) {
        Stream.concat(SECRETS.stream(), Stream.of("transport.plaintext", "admin.plaintext"))
                .filter(entry::hasKey)
                .forEach(key -> latest.put(key, entry));
        if (entry.hasKey("plaintext")) {
            latest.put("transport.plaintext", entry);
        }
    }

    void refuse() {
        for (String key : SECRETS) {
            if (latest.containsKey(key) && valueOf(key).isEmpty() && !isReplaced(key)) {
                throw new IllegalArgumentException(
                        latest.get(key)
                                + " is empty, perhaps because a variable is not set. Give it a value,"
                                + " or remove it");
            }
        }
    }

    /**
     * Returns whether plaintext is chosen for a TLS file, or a secret is given in its other form.
     */
    private boolean isReplaced(String key) {
        if (key.contains("tls.")) {
            return valueOf(key.startsWith("admin.") ? "admin.plaintext" : "transport.plaintext")
                    .matches("(?i)true|yes|on|1");
        }
        return !valueOf(key.endsWith("-file") ? key.replace("-file", "") : key + "-file").isEmpty();
    }

    private String valueOf(String key) {
        ConfigEntry entry = latest.get(key);
        return entry == null ? "" : entry.value().strip();
    }
}
