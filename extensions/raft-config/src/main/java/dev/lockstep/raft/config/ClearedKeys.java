package dev.lockstep.raft.config;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Applies the consequences of keys that a later source has cleared with an empty value. */
final class ClearedKeys {
    /** The key that turns a feature on, and the prefix of the keys that have no use without it. */
    private static final Map<String, String> FEATURES =
            Map.of(
                    "client-server.listen",
                    "client-server.",
                    "backup.directory",
                    "backup.",
                    "autopilot.enabled",
                    "autopilot.");

    /** Each token, as the keys that can supply it. */
    private static final List<List<String>> TOKENS =
            List.of(
                    List.of(ClientConfig.TOKEN),
                    List.of("admin.token", "admin.token-file"),
                    List.of("client.token", "client.token-file"));

    private final Map<String, Setting> remaining;
    private final Map<String, Setting> cleared;

    ClearedKeys(Map<String, Setting> remaining, Map<String, Setting> cleared) {
        this.remaining = remaining;
        this.cleared = cleared;
    }

    /** Removes the remaining settings that depend on a cleared one. */
    void removeDependents() {
        TOKENS.forEach(this::keepUnlessReplaced);
        FEATURES.forEach(this::removeWith);
        for (String tls : List.of("tls.", "admin.tls.", "client.tls.", "client-server.tls.")) {
            removeWith(tls + "key-store", tls + "key-store-password");
            removeWith(tls + "key-store", tls + "key-alias");
            removeWith(tls + "trust-store", tls + "trust-store-password");
            if (files(tls).stream().noneMatch(this::hasValue)) {
                files(tls).forEach(file -> removeWith(file, tls));
            }
        }
    }

    /** An empty value does not turn a token off. It stays, and fails where the token is read. */
    private void keepUnlessReplaced(List<String> keys) {
        if (keys.stream().noneMatch(remaining::containsKey)) {
            keys.stream()
                    .filter(cleared::containsKey)
                    .limit(1)
                    .forEach(key -> remaining.put(key, cleared.get(key)));
        }
    }

    private boolean hasValue(String key) {
        Setting setting = remaining.get(key);
        return setting != null && !setting.value().toString().isBlank();
    }

    private void removeWith(String key, String prefix) {
        if (cleared.containsKey(key)) {
            remaining.keySet().removeIf(name -> name.startsWith(prefix));
        }
    }

    static List<String> files(String tls) {
        return Stream.of("certificate", "key", "trusted", "key-store", "trust-store", "bundle")
                .map(tls::concat)
                .toList();
    }
}
