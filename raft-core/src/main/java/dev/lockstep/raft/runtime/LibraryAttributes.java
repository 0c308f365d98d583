package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.MemberCapabilities;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The attributes that Lockstep itself advertises. They travel with the application's, which neither
 * sees them nor spends its limits on them.
 *
 * @param featureLevel 0 if unknown
 * @param memoryBytes the memory budget, or {@link Long#MAX_VALUE} if unknown
 */
record LibraryAttributes(int featureLevel, long memoryBytes) {
    static final LibraryAttributes UNKNOWN = new LibraryAttributes(0, Long.MAX_VALUE);

    private static final String FEATURE_LEVEL = "lockstep.feature-level";
    private static final String MEMORY_BYTES = "lockstep.memory-bytes";

    static LibraryAttributes own(long memoryBytes) {
        return new LibraryAttributes(MemberCapabilities.CURRENT_LEVEL, memoryBytes);
    }

    static LibraryAttributes in(Map<String, String> values) {
        String level = values.getOrDefault(FEATURE_LEVEL, "");
        String memory = values.getOrDefault(MEMORY_BYTES, "");
        return new LibraryAttributes(
                level.matches("[0-9]{1,9}") ? Integer.parseInt(level) : 0,
                memory.matches("[1-9][0-9]{0,17}") ? Long.parseLong(memory) : Long.MAX_VALUE);
    }

    Map<String, String> addTo(Map<String, String> application) {
        Map<String, String> all = new TreeMap<>(application);
        all.put(FEATURE_LEVEL, Integer.toString(featureLevel));
        all.put(MEMORY_BYTES, Long.toString(memoryBytes));
        return all;
    }

    static Map<String, String> removeFrom(Map<String, String> all) {
        Map<String, String> application = new TreeMap<>(all);
        application.remove(FEATURE_LEVEL);
        application.remove(MEMORY_BYTES);
        return Collections.unmodifiableMap(application);
    }
}
