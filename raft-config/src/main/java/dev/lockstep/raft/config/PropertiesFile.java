package dev.lockstep.raft.config;

import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

/** Reads a properties file entry by entry, which preserves line numbers and repeated keys. */
final class PropertiesFile {
    private static final Pattern UNKNOWN_ESCAPE = Pattern.compile("\\\\[^tnrfu\\s=:#!]");

    private PropertiesFile() {}

    static List<Setting> read(Path file) throws IOException {
        List<String> lines = decode(file).lines().toList();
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
            parse(entry.toString(), source)
                    .forEach(
                            (key, value) ->
                                    settings.add(new Setting(key.toString(), value, source)));
        }
        return settings;
    }

    private static Properties parse(String entry, String source) throws IOException {
        // A stray word may be part of a secret, so it is not reported as an unknown key.
        if (Values.strip(entry).matches("[^=:\\s]+")) {
            throw new IllegalArgumentException(source + ": expected key=value");
        }
        String badEscape = source + ": invalid escape sequence; write a backslash as \\\\";
        // Properties would silently read C:\data as C:data.
        if (UNKNOWN_ESCAPE.matcher(entry.replace("\\\\", "")).find()) {
            throw new IllegalArgumentException(badEscape);
        }
        Properties parsed = new Properties();
        try {
            parsed.load(new StringReader(entry));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(badEscape, e);
        }
        return parsed;
    }

    private static String decode(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        int mark = bytes.remaining() < 2 ? 0 : bytes.getChar(0);
        Charset charset =
                mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        try {
            return charset.newDecoder().decode(bytes).toString().replaceFirst("^\\uFEFF", "");
        } catch (CharacterCodingException e) {
            throw new IOException(file + " is not valid " + charset + "; save it as UTF-8", e);
        }
    }
}
