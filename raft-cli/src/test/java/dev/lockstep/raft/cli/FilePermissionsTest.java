package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks the mode of everything that a host and the commands create. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class FilePermissionsTest {
    private static final String TOKEN = "file-permissions-test-token";

    @AutoClose private final HeldPorts ports = new HeldPorts();
    @TempDir Path directory;
    private Map<String, String> environment = Map.of();

    @Test
    void newFilesArePrivateAndTheDoctorWarnsOfOpenDirectories() throws Exception {
        open(directory);
        Path data = open(Files.createDirectory(directory.resolve("mount")));
        Path empty = open(Files.createDirectory(directory.resolve("empty")));
        Path volume = directory.resolve("snapshots");
        Path sets = directory.resolve("test@n1");
        ScheduledBackups backups =
                ScheduledBackups.to(directory).interval(Duration.ofSeconds(1)).build();
        try (RaftHost host = start(data, volume, backups)) {
            host.open("g", new ClusterCommandsTest.Stateless()).propose(Payload.of("x")).join();
            String url = host.extension(AdminServer.class).url();
            environment = Map.of("LOCKSTEPCTL_ENDPOINTS", url, "LOCKSTEPCTL_TOKEN", TOKEN);
            run("snapshot --all-groups --node n1").prints("");
            run("backup @/g.backup").prints("");
            run("backup @/parent/set --all-groups").prints("");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> backups.status().lastGoodSet() != null);

            assertThat(run("doctor").out())
                    .containsOnlyOnce(" is open")
                    .contains(data + " is open");
            open(volume);
            open(sets);
            assertThat(run("doctor").out()).contains(volume + " is open", sets + " is open");
        }
        run("storage move-snapshots @/mount --to @/moved --yes").prints("");
        run("storage export @/mount --group g --to @/exported.backup").prints("");
        for (String into : List.of("restored", "empty")) {
            run("storage restore @/g.backup --cluster c --node n1 --voters n1 --yes --into @/"
                            + into)
                    .prints("");
        }
        run("storage rescue @/restored --into @/rescued --yes").prints("");

        try (Stream<Path> all = Files.walk(directory)) {
            assertThat(all)
                    .filteredOn(path -> !mode(path).endsWith("------"))
                    .containsExactlyInAnyOrder(directory, data, empty, volume, sets);
        }
    }

    private Run run(String words) {
        return Run.of(environment, words.replace("@", directory.toString()));
    }

    private static Path open(Path path) throws IOException {
        return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static String mode(Path path) {
        try {
            return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private RaftHost start(Path data, Path volume, ScheduledBackups backups) throws IOException {
        String peer = ports.next("n1");
        ports.letHostsListen();
        return RaftHost.builder()
                .cluster("test")
                .node("n1")
                .peers(peer)
                .storage(
                        FileStorage.in(data)
                                .withSnapshotDirectory(volume)
                                .withSegmentBytes(1 << 20))
                .transport(NettyTransport.plaintext())
                .extension(AdminServer.builder().listen("127.0.0.1:0").token(TOKEN).build())
                .extension(backups)
                .start();
    }
}
