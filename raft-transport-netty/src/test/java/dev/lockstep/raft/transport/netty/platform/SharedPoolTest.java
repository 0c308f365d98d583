package dev.lockstep.raft.transport.netty.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedPoolTest {
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "-XX:ActiveProcessorCount=96, direct=16 heap=16 default=false",
        "-XX:ActiveProcessorCount=2, direct=16 heap=16 default=true",
        "-Dio.netty.allocator.numDirectArenas=6, direct=24 heap=32 default=true",
        "-Dio.netty.allocator.numHeapArenas=6, direct=16 heap=24 default=false",
        "-Dio.netty.allocator.maxOrder=7, direct=4 heap=4 default=false"
    })
    void idleMemoryFollowsNettySettingsButNotCpus(
            String option, String expected, @TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-Xmx1g",
                                "-XX:ActiveProcessorCount=96",
                                option,
                                "-cp",
                                System.getProperty("java.class.path"),
                                Senders.class.getName())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
            assertThat(Files.readAllLines(output)).contains(expected);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void allocatorOfAnotherTypeIsKept() {
        assertThat(SharedPool.replaceDefault(UnpooledByteBufAllocator.DEFAULT))
                .isSameAs(UnpooledByteBufAllocator.DEFAULT);
    }

    /** Prints the MiB that the pool keeps after eight live threads have used it. */
    static final class Senders {
        private Senders() {}

        @SuppressWarnings("ReferenceEquality") // the very same object is meant
        public static void main(String[] args) {
            var pool = (PooledByteBufAllocator) BoundedAllocator.SHARED;
            Phaser reported = new Phaser(1);
            for (int i = 0; i < 8; i++) {
                Phaser used = new Phaser(1);
                Runnable sender =
                        () -> {
                            try {
                                pool.directBuffer(32 << 10).release();
                                pool.heapBuffer(32 << 10).release();
                            } finally {
                                used.arrive();
                            }
                            reported.awaitAdvance(0);
                        };
                new Thread(sender).start();
                used.awaitAdvance(0);
            }
            System.out.printf(
                    "direct=%s heap=%s default=%s%n",
                    pool.metric().usedDirectMemory() >> 20,
                    pool.metric().usedHeapMemory() >> 20,
                    pool == PooledByteBufAllocator.DEFAULT);
            reported.arrive();
            assertThat(SharedPool.replaceDefault(PooledByteBufAllocator.DEFAULT)).isSameAs(pool);
        }
    }
}
