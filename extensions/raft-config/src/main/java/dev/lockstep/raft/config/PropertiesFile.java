package dev.lockstep.raft.config;

import dev.lockstep.raft.runtime.options.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Reads a properties file entry by entry, which preserves line numbers and repeated keys. */
final class PropertiesFile {
    private static final Pattern UNKNOWN_ESCAPE = Pattern.compile("\\\\[^tnrfu\\s=:#!]");

    private PropertiesFile() {}

    static List<Setting> read(Path file, Consumer<String> onDoubt) throws IOException {
        List<String> lines = TextFile.read(file).lines().toList();
        List<Setting> settings = new ArrayList<>();
        int next = 0;
        while (next < lines.size()) {
            String line = lines.get(next++);
            String stripped = Values.strip(line);
            if (stripped.isEmpty() || stripped.startsWith("#") || stripped.startsWith("!")) {
                continue;
            }
            String source = file + ", line " + next;
            StringBuilder entry = new StringBuilder(line);
            while (line.replace("\\\\", "").endsWith("\\") && next < lines.size()) {
                line = lines.get(next++);
                entry.append('\n').append(line);
            }
            parse(entry.toString(), source, onDoubt)
                    .forEach(
                            (key, value) ->
                                    settings.add(new Setting(key.toString(), value, source)));
        }
        return settings;
    }

    private static Properties parse(String entry, String source, Consumer<String> onDoubt)
            throws IOException {
        // A stray word may be part of a secret, so it is not reported as an unknown key.
        if (Values.strip(entry).matches("[^=:\\s]+")) {
            onDoubt.accept(source + ": expected key=value");
        }
        String badEscape = source + ": invalid escape sequence; write a backslash as \\\\";
        // Properties would silently read C:\data as C:data.
        if (UNKNOWN_ESCAPE.matcher(entry.replace("\\\\", "")).find()) {
            onDoubt.accept(badEscape);
        }
        Properties parsed = new Properties();
        try {
            parsed.load(new StringReader(entry));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(badEscape, e);
        }
        return parsed;
    }
}
