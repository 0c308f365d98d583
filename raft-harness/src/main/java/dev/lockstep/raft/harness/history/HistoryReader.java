package dev.lockstep.raft.harness.history;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Streams the calls of a history file. */
public final class HistoryReader {
    private HistoryReader() {}

    /**
     * Passes each call to a consumer, in file order.
     *
     * @param consumer may refuse a call by throwing {@link IllegalArgumentException}
     * @throws IOException if the file is unreadable, incomplete or has an invalid line, which the
     *     message names
     */
    public static void read(Path file, Consumer<Call> consumer) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException(
                    file + " is not a readable file; name the .ndjson history of a run");
        }
        long number = 0;
        boolean complete = false;
        try (BufferedReader in = Files.newBufferedReader(file)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                number++;
                if (line.isBlank()) {
                    continue;
                }
                if (complete) {
                    throw new IllegalArgumentException("text follows the end of the history");
                }
                complete = isEnd(line);
                if (!complete) {
                    consumer.accept(CallJson.parse(line));
                }
            }
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    file
                            + ", line "
                            + number
                            + ": "
                            + e.getMessage()
                            + ". The history cannot be checked; correct the line or repeat the run.",
                    e);
        } catch (CharacterCodingException e) {
            throw new IOException(
                    file + " is not UTF-8 text; if it is compressed, decompress it first", e);
        }
        if (!complete) {
            throw new IOException(
                    file
                            + " does not end with "
                            + HistoryWriter.END
                            + ": the run was killed or the file was truncated. Writes may be"
                            + " missing, so it cannot be checked; repeat the run.");
        }
    }

    private static boolean isEnd(String line) {
        return line.length() < 2 * HistoryWriter.END.length()
                && line.replaceAll("\\s", "").equals(HistoryWriter.END);
    }
}
