package dev.lockstep.raft.runtime.options;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads files of settings and secrets as editors and shells save them. */
public final class TextFile {
    private TextFile() {}

    /**
     * Returns the text of a file in UTF-8, or in UTF-16 with a byte order mark, without the mark.
     *
     * @throws IOException if the file cannot be read or has another encoding
     */
    public static String read(Path file) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
        int mark = bytes.remaining() < 2 ? 0 : bytes.getChar(0);
        Charset charset =
                mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
        String invalid = file + " is not valid " + charset + "; save it as UTF-8";
        String text;
        try {
            text = charset.newDecoder().decode(bytes).toString();
        } catch (CharacterCodingException e) {
            throw new IOException(invalid, e);
        }
        if (text.indexOf('\0') >= 0) { // UTF-32, or UTF-16 without a mark
            throw new IOException(invalid);
        }
        return withoutByteOrderMark(text);
    }

    /** Reads a file like {@link #read}, and removes the final line ends. */
    public static String readSecret(Path file) throws IOException {
        return read(file).replaceFirst("[\r\n]+\\z", "");
    }

    /** Removes the mark from text that came from a file, as in {@code TOKEN=$(cat file)}. */
    public static String withoutByteOrderMark(String text) {
        return text.replaceFirst("^\\uFEFF+", "");
    }
}
