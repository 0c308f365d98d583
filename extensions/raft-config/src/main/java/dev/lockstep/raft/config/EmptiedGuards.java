package dev.lockstep.raft.config;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Keeps a value that may be empty by accident from turning off TLS or the list of peers. */
final class EmptiedGuards {
    /** Each guard, and the keys that can take its place. */
    private static final Map<String, List<String>> GUARDS = guards();

    /** The values of each guard, latest first, back to the last one that was written out. */
    private final Map<String, Deque<Setting>> history = new HashMap<>();

    private final PlaintextChoice plaintext = new PlaintextChoice();

    private static Map<String, List<String>> guards() {
        Map<String, List<String>> guards = new TreeMap<>();
        guards.put("transport.listed-peers-only", List.of());
        guards.put(TransportConfig.NAMING, List.of());
        for (String tls : List.of("tls.", "admin.tls.", "client.tls.", "client-server.tls.")) {
            String bundle = tls + "bundle";
            guards.put(tls + "certificate", List.of(tls + "key-store", bundle));
            guards.put(tls + "key", List.of(tls + "key-store", tls + "certificate", bundle));
            guards.put(tls + "key-store", List.of(tls + "certificate", bundle));
            guards.put(tls + "trusted", List.of(tls + "trust-store", bundle));
            guards.put(tls + "trust-store", List.of(tls + "trusted", bundle));
            guards.put(bundle, List.of(tls + "certificate", tls + "key-store"));
        }
        return guards;
    }

    /**
     * Records a value that overrides the key's earlier ones.
     *
     * @param source the position of its source
     * @param deliberate whether it comes from a file or from code. Even there, only a string is
     *     written out; another object may stand for a placeholder.
     */
    void record(String key, Setting setting, int source, boolean deliberate) {
        plaintext.record(key, source);
        if (GUARDS.containsKey(key)) {
            Deque<Setting> values = history.computeIfAbsent(key, unused -> new ArrayDeque<>());
            if (deliberate && setting.value() instanceof String) {
                values.clear();
            }
            values.addFirst(setting);
        }
    }

    /** Refuses an emptied guard of a port that the host opens. */
    void checkHost(Map<String, Setting> remaining, Map<String, Setting> cleared) {
        refuse("transport.", remaining, "");
        if (!new Settings(remaining).get(TransportConfig.PLAINTEXT, Values::bool, false)) {
            refuse("tls.", remaining, ", or set " + TransportConfig.PLAINTEXT + "=true");
        }
        for (String port : List.of("client-server.", "admin.")) {
            if (remaining.containsKey(port + "listen")) {
                checkSection(port, remaining, cleared);
            }
        }
        // Code may still give the admin endpoint an address. It then meets the empty value.
        for (String key : GUARDS.keySet()) {
            if (key.startsWith("admin.")
                    && !remaining.containsKey("admin.listen")
                    && cleared.containsKey(key)) {
                emptied(key, remaining).ifPresent(setting -> remaining.put(key, setting));
            }
        }
        cleared.keySet().removeAll(remaining.keySet());
    }

    /** Refuses an emptied guard of a remote client. */
    void checkClient(Map<String, Setting> remaining, Map<String, Setting> cleared) {
        checkSection("client.", remaining, cleared);
    }

    /** Counts empty TLS files as cleared if plaintext was chosen. */
    private void checkSection(
            String section, Map<String, Setting> remaining, Map<String, Setting> cleared) {
        List<String> files =
                ClearedKeys.files(section + "tls.").stream()
                        .filter(
                                key ->
                                        remaining.containsKey(key)
                                                || emptied(key, remaining).isPresent())
                        .toList();
        if (files.isEmpty()
                || files.stream()
                        .map(remaining::get)
                        .anyMatch(file -> file != null && hasValue(file))
                || !plaintext.isMade(section, files, new Settings(remaining))) {
            refuse(section + "tls.", remaining, PlaintextChoice.remedy(section));
            return;
        }
        for (String key : files) {
            Setting blank = remaining.remove(key);
            if (blank != null) {
                cleared.put(key, blank);
            }
        }
    }

    private void refuse(String prefix, Map<String, Setting> remaining, String otherRemedy) {
        for (String key : GUARDS.keySet()) {
            Setting setting = key.startsWith(prefix) ? emptied(key, remaining).orElse(null) : null;
            if (setting != null) {
                throw new IllegalArgumentException(
                        setting
                                + " is empty, perhaps because a variable is not set, and would turn"
                                + " off a configured guard. Give it a value. To do without the"
                                + " guard, clear the key in a configuration file"
                                + otherRemedy);
            }
        }
    }

    /** Returns the blank setting that hides a guard's value, unless another key replaces it. */
    private Optional<Setting> emptied(String key, Map<String, Setting> remaining) {
        Deque<Setting> values = history.get(key);
        if (values == null
                || hasValue(values.getFirst())
                || values.stream().noneMatch(EmptiedGuards::hasValue)) {
            return Optional.empty();
        }
        boolean replaced =
                GUARDS.getOrDefault(key, List.of()).stream()
                        .map(remaining::get)
                        .anyMatch(other -> other != null && hasValue(other));
        return replaced ? Optional.empty() : Optional.of(values.getFirst());
    }

    private static boolean hasValue(Setting setting) {
        try {
            return !Values.strip(setting.value().toString()).isBlank();
        } catch (IllegalArgumentException unresolvedPlaceholder) {
            return true; // reported where the value is read
        }
    }
}
