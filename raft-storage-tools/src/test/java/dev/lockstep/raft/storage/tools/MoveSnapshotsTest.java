package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.storage.tools.Tool.Result;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tool's commands on a directory whose snapshots are on a separate volume. */
@Tag("slow")
class MoveSnapshotsTest {
    private static String succeed(Object... arguments) {
        Result result = Tool.run(arguments);
        assertThat(result.exit()).as(result.toString()).isZero();
        return result.out();
    }

    @Test
    void commandsFindTheVolumeAndReportItsAbsence(@TempDir Path root) throws Exception {
        Path data = root.resolve("n1");
        Path volume = root.resolve("volume");
        try (Cluster old = new Cluster("old", "sum")) {
            old.start("n1", data).start("n2", root.resolve("n2")).start("n3", root.resolve("n3"));
            old.add("n1", 55);
            assertThat(old.sum("n1")).isEqualTo(55);
            old.group("n1").snapshot().get(30, TimeUnit.SECONDS);
        }
        succeed("move-snapshots", data, "--to", volume, "--yes");
        assertThat(Tool.files(data).keySet()).noneMatch(name -> name.startsWith("snap-"));
        var before = Tool.files(volume);
        assertThat(succeed("inspect", data)).contains("snapshots in");
        assertThat(succeed("verify", data)).contains("checked 1 snapshots");
        succeed("export", data, "--group", "sum", "--to", root.resolve("sum.backup"));
        assertThat(Tool.files(volume)).isEqualTo(before);

        Path remounted = Files.move(volume, root.resolve("remounted"));
        Result verified = Tool.run("verify", data);
        assertThat(verified.exit()).isEqualTo(StorageCommand.CORRUPT);
        assertThat(verified.out()).contains("Mount the volume");
        Path recovered = root.resolve("new");
        Result refused =
                Tool.run("recover", data, "--into", recovered, "--cluster", "new", "--yes");
        assertThat(refused.err()).contains("Mount the volume");
        assertThat(recovered).doesNotExist();

        assertThat(succeed("move-snapshots", data, "--to", remounted, "--yes"))
                .contains("were last in " + root.toRealPath().resolve("volume"));
        Path rescued = root.resolve("rescued");
        succeed("rescue", data, "--into", rescued, "--yes");
        succeed(
                "recover",
                rescued,
                "--index-floor=100",
                "--into",
                recovered,
                "--cluster",
                "new",
                "--yes");
        assertThat(succeed("verify", recovered)).contains("checked 1 snapshots");
    }
}
