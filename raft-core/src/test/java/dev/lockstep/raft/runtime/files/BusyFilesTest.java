package dev.lockstep.raft.runtime.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class BusyFilesTest {
    private final Queue<IOException> failures = new ArrayDeque<>();

    private void operate() throws IOException {
        if (!failures.isEmpty()) {
            throw failures.remove();
        }
    }

    @Test
    void operationIsRepeatedWhileTheFileIsBusy() throws IOException {
        failures.addAll(List.of(new AccessDeniedException("f"), new FileSystemException("f")));
        BusyFiles.retry(this::operate, Duration.ofSeconds(1));
        assertThat(failures).isEmpty();
    }

    @Test
    void lastingFailureIsThrown() {
        IOException last = new AccessDeniedException("f");
        failures.addAll(List.of(new AccessDeniedException("f"), last));
        assertThatThrownBy(() -> BusyFiles.retry(this::operate, Duration.ofMillis(10)))
                .isSameAs(last);
    }

    @Test
    void missingFileIsNotWaitedFor() {
        failures.add(new NoSuchFileException("f"));
        assertThatThrownBy(() -> BusyFiles.retry(this::operate, Duration.ofSeconds(1)))
                .isInstanceOf(NoSuchFileException.class);
    }
}
