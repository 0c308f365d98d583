package dev.lockstep.raft.runtime.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.model.HostFinding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class PermissionCheckTest {
    @TempDir Path root;

    @BeforeEach
    void openRoot() throws IOException {
        directory("", 0755);
        for (Path each = root.toRealPath(); each != null; each = each.getParent()) {
            assumeTrue(
                    Files.getPosixFilePermissions(each)
                            .contains(PosixFilePermission.OTHERS_EXECUTE));
        }
    }

    @Test
    void closedAncestorProtectsADirectoryButNotTheTargetOfALink() throws IOException {
        Path data = directory("state/a/data", 0755);
        directory("state/a", 0755);
        directory("state", 0711);
        assertThat(warns(data, false)).isTrue();
        directory("state", 0750);
        assertThat(warns(data, false)).isFalse();
        Path link = Files.createSymbolicLink(data.resolve("link"), directory("open", 0755));
        assertThat(warns(link, false)).isTrue();
    }

    @Test
    void volumeWithAnFsGroupPassesWhileItsEntriesAreClosed() throws IOException {
        directory("v/log", 02770);
        assertThat(warns(directory("v", 02775), false)).isFalse();
        assertThat(warns(directory("v", 02777), true)).isFalse();
        assertThat(warns(directory("v", 02777), false)).isTrue();
        assertThat(warns(directory("v", 0777), true)).isTrue();
        directory("v/log", 02775);
        assertThat(warns(directory("v", 02775), true)).isTrue();
    }

    @Test
    void sharedBackupVolumeWarnsOfAnOlderSubdirectoryAndOfANarrowUmask() throws IOException {
        Path set = directory("c@n1/1", 02750);
        Path sets = directory("c@n1", 0750);
        assertThat(PermissionCheck.sharing(root, sets, set)).isEmpty();
        directory("", 02750);
        assertThat(PermissionCheck.sharing(root, sets, set)).hasSize(1);
        directory("c@n1", 02750);
        assertThat(PermissionCheck.sharing(root, sets, set)).isEmpty();
        assertThat(PermissionCheck.sharing(root, sets, directory("c@n1/2", 02700))).hasSize(1);
    }

    @Test
    void searchAccessAloneExposesFilesWithKnownNames() throws IOException {
        assertThat(warns(directory("data", 0711), false)).isTrue();
    }

    private Path directory(String name, int mode) throws IOException {
        return Files.setAttribute(Files.createDirectories(root.resolve(name)), "unix:mode", mode);
    }

    private static boolean warns(Path directory, boolean inPod) {
        return PermissionCheck.run(directory, inPod).severity() == HostFinding.Severity.WARNING;
    }
}
