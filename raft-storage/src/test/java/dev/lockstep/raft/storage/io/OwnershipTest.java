package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnershipTest {
    @Test
    void namesTheOwnerOfTheNearestDirectoryAndTheRemedy(@TempDir Path volume) throws IOException {
        String lock = volume.resolve("data/lock").toString();

        AccessDeniedException explained = Ownership.explain(new AccessDeniedException(lock));

        assertThat(explained.getFile()).isEqualTo(lock);
        assertThat(explained.getReason())
                .contains(volume + " is " + Files.getOwner(volume).getName(), "chown", "fsGroup");
    }
}
