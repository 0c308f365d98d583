package dev.lockstep.raft.config;

import dev.lockstep.raft.runtime.options.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One key and its value, for an application that keeps its own keys in the same file as the host's.
 * It takes its entries, and passes the others to {@link ConfigLoader#entries}.
 *
 * @param key as the user spelled it
 * @param source the entry's origin in messages, such as a file and a line
 */
public record ConfigEntry(String key, String value, String source) {
    /**
     * Reads a file as {@link ConfigLoader#file} does, but only reports a repeated key, a key
     * without a value and an unknown escape sequence. These mean what they do in {@link
     * java.util.Properties}.
     *
     * @param onDoubt receives a message for each such line, and may throw to refuse the file
     * @throws IOException if the file cannot be read or decoded
     */
    public static List<ConfigEntry> read(Path file, Consumer<String> onDoubt) throws IOException {
        Map<String, ConfigEntry> entries = new LinkedHashMap<>();
        for (Setting setting : PropertiesFile.read(file, onDoubt)) {
            ConfigEntry entry =
                    new ConfigEntry(setting.key(), setting.value().toString(), setting.source());
            ConfigEntry earlier = entries.put(entry.key(), entry);
            if (earlier != null && !earlier.value().equals(entry.value())) {
                onDoubt.accept(entry + " overrides " + earlier + "; remove one");
            }
        }
        return List.copyOf(entries.values());
    }

    /**
     * Reads a password or a token from a file in UTF-8. A leading byte order mark and the final
     * line ends are not part of it.
     *
     * @throws IOException if the file cannot be read or decoded
     */
    public static String readSecret(Path file) throws IOException {
        return Values.secret(TextFile.readSecret(file), file.toString());
    }

    /** Returns whether this entry has the key, in any spelling that the loader accepts. */
    public boolean hasKey(String name) {
        return KeyName.foldWithoutPrefix(key).equals(KeyName.foldWithoutPrefix(name));
    }

    /** Returns the application's key that this one resembles more than any key of the host. */
    public Optional<String> nearestOf(Collection<String> applicationKeys) {
        return KeyName.parse(key) != null
                ? Optional.empty()
                : Optional.of(KeyName.nearest(key, applicationKeys))
                        .filter(applicationKeys::contains);
    }

    /**
     * Returns the value as a password or a token, without a byte order mark. Logs a warning if it
     * seems to include quotes, a variable or a comment.
     */
    public String secret() {
        return Values.secret(value, toString());
    }

    /** Omits the value, which may be a secret. */
    @Override
    public String toString() {
        return toSetting().toString();
    }

    Setting toSetting() {
        return new Setting(key, value, source);
    }
}
