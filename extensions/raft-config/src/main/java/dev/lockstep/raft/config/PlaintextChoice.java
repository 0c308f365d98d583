package dev.lockstep.raft.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the empty TLS files of the client, the client port or the admin port are meant.
 *
 * <p>Their own {@code plaintext} key decides if it is set. {@code transport.plaintext} may be the
 * permanent setting of a trusted peer network, so it counts only as part of the override: after the
 * source that first names the files, and no earlier than the one that empties them.
 */
final class PlaintextChoice {
    private static final Logger LOG = LoggerFactory.getLogger(PlaintextChoice.class);

    private final Map<String, Integer> firstSource = new HashMap<>();
    private final Map<String, Integer> lastSource = new HashMap<>();

    /** Records that the source at this position sets a key. */
    void record(String key, int source) {
        firstSource.putIfAbsent(key, source);
        lastSource.put(key, source);
    }

    /** Returns whether plaintext was chosen for a section, such as {@code "client."}. */
    boolean isMade(String section, List<String> emptyFiles, Settings settings) {
        if (settings.has(section + "plaintext")) {
            return settings.get(section + "plaintext", Values::bool, false);
        }
        int source = lastSource.getOrDefault(TransportConfig.PLAINTEXT, 0);
        for (String file : emptyFiles) {
            if (source <= firstSource.getOrDefault(file, 0)
                    || source < lastSource.getOrDefault(file, 0)) {
                return false;
            }
        }
        boolean chosen = settings.get(TransportConfig.PLAINTEXT, Values::bool, false);
        if (chosen) {
            LOG.warn(
                    "{}tls is off, because its files are empty and {} is true",
                    section,
                    settings.require(TransportConfig.PLAINTEXT));
        }
        return chosen;
    }

    /** Returns the end of an error message, which says how to choose plaintext. */
    static String remedy(String section) {
        return ", or empty all TLS files and set " + section + "plaintext=true";
    }
}
