package dev.lockstep.raft.storage.io;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.storage.disk.Disk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DescriptorShortageTest {
    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("slow")
    void diskWaitsForDescriptorsOnceTheHostHasStarted(@TempDir Path directory) throws Exception {
        Process process =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "ulimit -n 256 && exec \"$@\"",
                                "sh",
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-cp",
                                System.getProperty("java.class.path"),
                                Exhausting.class.getName(),
                                directory.toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .containsPattern("start: .*the process has no free file descriptor")
                    .contains("files: [a, b, c]");
            assertThat(process.waitFor()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    /** Runs each operation of a disk in a process that has used up its descriptors. */
    static final class Exhausting {
        public static void main(String[] args) throws Exception {
            FileSystemDisk disk = FileSystemDisk.in(Path.of(args[0]));
            // Loading a class from a directory needs a descriptor too.
            disk.create("a").close();
            disk.openToProve("a").close();
            disk.list();
            disk.usableBytes();
            try {
                starved(0, () -> disk.open("a"));
            } catch (Exception e) {
                System.out.println("start: " + e.getCause().getMessage());
            }
            disk.waitForDescriptors();
            starved(0, () -> disk.create("b")).close();
            starved(1, () -> disk.create("c")).close();
            starved(1, () -> disk.open("a")).close();
            starved(0, () -> disk.openToRead("a")).close();
            Disk.File proved = starved(0, () -> disk.openToProve("a"));
            proved.close();
            starved(0, disk::usableBytes);
            starved(
                    0,
                    () -> {
                        disk.syncDirectory();
                        return null;
                    });
            System.out.println("files: " + starved(0, disk::list));
        }

        /** Leaves few descriptors free until the operation has ended or waits. */
        private static <T> T starved(int free, Callable<T> operation) throws Exception {
            List<FileChannel> held = new ArrayList<>();
            try {
                while (true) {
                    held.add(FileChannel.open(Path.of("/dev/null")));
                }
            } catch (IOException exhausted) {
                for (FileChannel channel : held.subList(0, free)) {
                    channel.close();
                }
            }
            FutureTask<T> task = new FutureTask<>(operation);
            Thread thread = new Thread(task);
            thread.start();
            while (!task.isDone() && thread.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            for (FileChannel channel : held) {
                channel.close();
            }
            return task.get();
        }
    }
}
