package dev.lockstep.raft.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class ProgressTest {
    @Test
    void progressRedrawsOneLineOnATerminal() {
        StringWriter err = new StringWriter();
        try (Progress progress = new Progress(new PrintWriter(err), true, "backup")) {
            progress.update(0.5, Output.size(1536));
            progress.update(1, Output.size(3072));
        }
        assertThat(err.toString())
                .startsWith("\r[##########----------] 50% backup: 1.5 KiB")
                .contains("\r[####################] 100% backup: 3.0 KiB")
                .containsOnlyOnce("\n");
    }
}
