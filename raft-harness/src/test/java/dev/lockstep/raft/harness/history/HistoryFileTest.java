package dev.lockstep.raft.harness.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryFileTest {
    private static final List<Call> CALLS =
            List.of(
                    new Call(
                            1,
                            "n1",
                            Request.of("w", "k", "cas", "\"\n\\", "é"),
                            Response.unknown("timeout"),
                            5,
                            9,
                            false),
                    new Call(2, "n2", Request.of("w", "k", "read"), Response.ok(""), 10, 12, true));

    @TempDir Path directory;

    @Test
    void callsSurviveARoundTrip() throws IOException {
        List<Call> read = new ArrayList<>();
        HistoryReader.read(write(), read::add);
        assertThat(read).isEqualTo(CALLS);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            "ok"              | "fine"         | line 2: the outcome must be ok, fail or unknown
            "node":"n2",      | ''             | line 2: field 'node' is missing
            "end":12          | "end":3        | line 2: start (10) and end (3)
            "end":12          | "end":1.5      | line 2: field 'end' must be an integer
            "n1"              | []             | line 1: wrong JSON type at $.node
            "final":true}     | "fin           | line 2: the line is not one complete JSON object
            "final":true}     | "final":true}x | line 2: the line is not one complete JSON object
            {"complete":true} | ''             | the file was truncated
            """)
    void explainsABadFile(String text, String replacement, String message) throws IOException {
        Path file = write();
        Files.writeString(file, Files.readString(file).replace(text, replacement));
        assertThatThrownBy(() -> HistoryReader.read(file, call -> {}))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(file.toString(), message);
    }

    @Test
    void rejectsMissingAndBinaryFiles() throws IOException {
        Path file = directory.resolve("history.gz");
        assertThatThrownBy(() -> HistoryReader.read(file, call -> {}))
                .hasMessageContaining("not a readable file");
        Files.write(file, new byte[] {0x1f, (byte) 0x8b});
        assertThatThrownBy(() -> HistoryReader.read(file, call -> {}))
                .hasMessageContaining("not UTF-8");
    }

    private Path write() throws IOException {
        Path file = directory.resolve("history.ndjson");
        try (HistoryWriter writer = new HistoryWriter(file)) {
            for (Call call : CALLS) {
                writer.write(call);
            }
        }
        return file;
    }
}
