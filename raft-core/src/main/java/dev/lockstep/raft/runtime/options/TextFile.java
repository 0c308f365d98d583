package dev.lockstep.raft.runtime.options;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads files of settings, secrets and certificates, which are in UTF-8. */
public final class TextFile {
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

    /** Reads a file like {@link #read}, and removes the final line ends. */
    public static String readSecret(Path file) throws IOException {
        return read(file).replaceFirst("(?<![\r\n])[\r\n]++\\z", "");
    }

    /** Removes the mark from text that came from a file, as in {@code TOKEN=$(cat file)}. */
    public static String withoutByteOrderMark(String text) {
        return text.replaceFirst("^\\uFEFF+", "");
    }
}
