package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Another program fills the disk of all hosts, and frees it. Needs the right to mount a tmpfs. */
@Tag("slow")
class FullDiskTest {
    @TempDir Path root;

    @ParameterizedTest(name = "{0}, with the disk at {1}")
    @CsvSource({"THREE_HOSTS_JSON, .", "THREE_HOSTS_ROCKSDB, .", "WITNESS_ROCKSDB, stores"})
    void hostsResumeWithoutARestart(SetUp setUp, String mountPoint) throws Exception {
        Path disk = Files.createDirectories(root.resolve(mountPoint)).normalize();
        assumeTrue(
                succeeds("mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", disk.toString()),
                "no small file system can be mounted here");
        try (RealMachines machines = new RealMachines(root);
                Site site = new Site(setUp, machines, root.resolve("stores"))) {
            site.bootstrap();
            site.running().forEach(site::expectUnready);
            fillAndFree(site, disk.resolve("other"));
            site.checkFindings(List.of());
            site.checkHealthy();
        } finally {
            assertThat(succeeds("umount", "-l", disk.toString())).as("unmounted").isTrue();
        }
    }

    private static void fillAndFree(Site site, Path file) throws IOException {
        List<String> full = site.full(site.running());
        // Deleted backups and compacted files free a little space, so the program keeps writing.
        try (OutputStream other = Files.newOutputStream(file)) {
            site.eventually(
                    () -> {
                        fill(other);
                        for (String node : full) {
                            site.host(node).groups().forEach(replica -> use(site, replica));
                        }
                        full.forEach(node -> checkReportsDisk(site, node));
                    });
        }
        Files.delete(file);
    }

    private static void fill(OutputStream file) {
        byte[] page = new byte[4096];
        assertThatThrownBy(
                        () -> {
                            while (true) {
                                file.write(page);
                            }
                        })
                .isInstanceOf(IOException.class);
    }

    private static void use(Site site, RaftGroup replica) {
        var unusedWrite = site.writes.send(replica);
        var unusedSnapshot = replica.snapshot();
    }

    private static void checkReportsDisk(Site site, String node) {
        List<HostFinding> findings = site.host(node).findings();
        String code = site.node(node).hasStores() ? "DISK_FULL" : "SNAPSHOT_FAILED";
        assertThat(findings).as("findings of %s", node).anyMatch(each -> code.equals(each.code()));
        assertThat(findings)
                .as("findings of %s", node)
                .anyMatch(each -> each.check().equals("disk") && each.message().contains("of 160"));
    }

    private static boolean succeeds(String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException noSuchProgram) {
            return false;
        }
    }
}
