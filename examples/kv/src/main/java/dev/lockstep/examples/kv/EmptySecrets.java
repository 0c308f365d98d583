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
                            + "|(admin\\.)?tls\\.(certificate|key|trusted|\\w+-store(-password)?)");

    private static final List<String> SECRETS =
            Stream.concat(
                            Stream.of(
                                    "requirepass",
                                    "requirepass-file",
                                    "redis-tls-certificate",
                                    "redis-tls-key"),
                            ConfigLoader.keys().stream().filter(HOST_SECRET.asMatchPredicate()))
                    .toList();

    private final Map<String, ConfigEntry> blank = new TreeMap<>();
    private boolean peersUsePlaintext;

    /** Records any entry, with its variables expanded. It overrides earlier ones of its key. */
    void record(ConfigEntry entry) {
        if (entry.value().isBlank()) {
            SECRETS.stream().filter(entry::hasKey).forEach(key -> blank.put(key, entry));
            return;
        }
        blank.keySet().removeIf(entry::hasKey);
        if (entry.hasKey("plaintext") || entry.hasKey("transport.plaintext")) {
            peersUsePlaintext = entry.value().strip().matches("(?i)true|yes|on|1");
        }
    }

    /** Accepts empty TLS files of the peer port beside {@code --plaintext}, which asks for none. */
    void refuse() {
        blank.forEach(
                (key, entry) -> {
                    if (!(peersUsePlaintext && key.startsWith("tls."))) {
                        throw new IllegalArgumentException(
                                entry
                                        + " is empty, perhaps because a variable is not set. Give"
                                        + " it a value, or remove it");
                    }
                });
    }
}
