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
                    "autopilot.",
                    ClientConfig.TOKEN,
                    ClientConfig.PREVIOUS_TOKEN);

    private final Map<String, Setting> remaining;
    private final Map<String, Setting> cleared;

    ClearedKeys(Map<String, Setting> remaining, Map<String, Setting> cleared) {
        this.remaining = remaining;
        this.cleared = cleared;
    }

    /** Removes the remaining settings that depend on a cleared one. */
    void removeDependents() {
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

    /** A secret that a template has left empty must not open a port to the network. */
    void requireGuards() {
        requireGuard("client-server.listen", List.of(ClientConfig.TOKEN));
        requireGuard("admin.listen", List.of("admin.token", "admin.token-file"));
        requireGuard("admin.listen", files("admin.tls."));
    }

    private void requireGuard(String listenKey, List<String> alternatives) {
        Setting listen = remaining.get(listenKey);
        if (listen == null || alternatives.stream().anyMatch(remaining::containsKey)) {
            return;
        }
        for (String key : alternatives) {
            if (cleared.containsKey(key) && !listen.as(ClearedKeys::isLoopback)) {
                throw new IllegalArgumentException(
                        cleared.get(key)
                                + " is empty, which would leave "
                                + listen
                                + " without that guard. Give it a value, listen on 127.0.0.1:PORT, or clear "
                                + listenKey
                                + " too");
            }
        }
    }

    private static boolean isLoopback(Object listen) {
        boolean portOnly = !listen.toString().contains(":");
        return portOnly || Values.address(listen).getAddress().isLoopbackAddress();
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
        return Stream.of("certificate", "key", "trusted", "key-store", "trust-store")
                .map(tls::concat)
                .toList();
    }
}
