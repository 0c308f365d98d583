package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ExitOnJvmErrorTest {
    @Test
    void orderlyStopThatHangsIsFollowedByAHalt() {
        CompletableFuture<Void> exiting = new CompletableFuture<>();
        CompletableFuture<Void> halted = new CompletableFuture<>();
        Runnable hang =
                () -> {
                    exiting.complete(null);
                    halted.join();
                };
        new ExitOnJvmError(hang, () -> halted.complete(null), Duration.ZERO).watch(() -> true);
        assertThat(CompletableFuture.allOf(exiting, halted)).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    @Tag("slow")
    void serverExitsThoughTheHeapStaysFull(@TempDir Path directory) throws Exception {
        List<String> command = new ArrayList<>(List.of(JavaCommand.of(LeakingServer.class)));
        command.addAll(1, List.of("-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of("--cluster=c", "--node=n1", "--peers=n1=127.0.0.1:1"));
        command.addAll(List.of("--data=" + directory.resolve("data"), "--redis-port=0"));
        command.add("--segment-bytes=64KiB");
        Path log = directory.resolve("log");
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(log.toFile());
        builder.environment().put("LOCKSTEP_TRANSPORT_BIND_ADDRESS", "127.0.0.1:0");
        Process server = builder.start();
        try {
            while (!Files.readString(log).contains("is listening for Redis")) {
                assertThat(server.waitFor(50, TimeUnit.MILLISECONDS))
                        .as(Files.readString(log))
                        .isFalse();
            }
            server.getOutputStream().close();
            assertThat(server.waitFor()).isEqualTo(1);
            assertThat(Files.readString(log)).contains("exiting after JVM_ERROR");
        } finally {
            server.destroyForcibly();
        }
    }

    /** Fills the heap for good when its standard input closes. */
    static final class LeakingServer {
        private static Object[] leak;

        public static void main(String[] args) throws Exception {
            new Thread(() -> Server.main(args)).start();
            System.in.readAllBytes();
            int size = 1 << 20;
            while (true) {
                try {
                    leak = new Object[] {leak, new byte[size]};
                } catch (OutOfMemoryError e) {
                    size /= 16;
                }
            }
        }
    }
}
