package dev.lockstep.raft.runtime.options;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Reads files of settings, secrets and certificates, which are in UTF-8. */
public final class TextFile {
    /** A generated secret may have any symbol anywhere, so only whole forms count. */
    private static final Pattern VARIABLE =
            Pattern.compile(
                    "[\"']?(\\$\\{.*}|\\$\\(.*\\)|\\{\\{.*}}|\\$[A-Z_][A-Z0-9_]*|%[A-Z_][A-Z0-9_]*%)[\"']?");

    private TextFile() {}

    /**
     * Returns the text of a file, without a leading byte order mark.
     *
     * @throws IOException if the file cannot be read or has another encoding
     */
    public static String read(Path file) throws IOException {
        try {
            return decode(Files.readAllBytes(file));
        } catch (CharacterCodingException e) {
            throw new IOException(file + " is not valid UTF-8; save it as UTF-8", e);
        }
    }

    /** Decodes the content of a file like {@link #read}. */
    public static String decode(byte[] content) throws CharacterCodingException {
        String text =
                StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(content)).toString();
        if (text.indexOf('\0') >= 0) { // ASCII in UTF-16 decodes, but to another text
            throw new CharacterCodingException();
        }
        return withoutByteOrderMark(text);
    }

    /**
     * Reads a file like {@link #read}, and removes the final line ends.
     *
     * @throws IllegalArgumentException if it holds only the name of a variable
     */
    public static String readSecret(Path file) throws IOException {
        return requireExpanded(
                read(file).replaceFirst("(?<![\r\n])[\r\n]++\\z", ""), "the secret in " + file);
    }

    /**
     * Returns a secret, unless it is the text of a template, which others can read or guess.
     *
     * @param what names the secret in the error
     */
    public static String requireExpanded(String secret, String what) {
        if (VARIABLE.matcher(secret.strip()).matches()) {
            throw new IllegalArgumentException(
                    what + " is a variable that nothing has expanded. Give the secret itself");
        }
        return secret;
    }

    /** Removes the mark from text that came from a file, as in {@code TOKEN=$(cat file)}. */
    public static String withoutByteOrderMark(String text) {
        return text.replaceFirst("^\\uFEFF+", "");
    }
}
