package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Corrupts the files of a stopped node.
 *
 * <p>The node must recover, or report the loss and rejoin.
 */
@Tag("long")
class CorruptNodeIT {
    @RegisterExtension private final ClusterExtension extension = new ClusterExtension();

    @Test
    void nodeWithTruncatedSegmentReportsItAndIsReplaced() throws Exception {
        new FaultyFollower(extension.cluster())
                .restartAndExpectReplacement(
                        node -> shorten(firstSegment(node.data())),
                        "LOG_GAP",
                        "wal-0000000000000001.log");
    }

    @Test
    void nodeRepairsACorruptEntryFromAPeer() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        FaultyFollower node = new FaultyFollower(cluster);
        try (RecordedLoad load = cluster.startLoad()) {
            node.corruptAndRestart(load, victim -> corrupt(firstSegment(victim.data())));
            load.awaitProgress(cluster.nodes(), FaultyFollower.WRITES);
            load.check(cluster.nodes());
            assertThat(node.victim().log().contains("LOG_CORRUPT")).as("it was told").isTrue();
            assertThat(node.victim().status().fault()).isEmpty();
        }
    }

    /** Flips a byte in the middle of the written part, which holds only entries. */
    private static void corrupt(Path file) throws Exception {
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer block = ByteBuffer.allocate(512);
            int written = 0;
            while (channel.read(block.clear(), 512L * written) == 512 && block.getLong(0) != 0) {
                written++;
            }
            long at = 512L * (written / 2) + 100;
            ByteBuffer one = ByteBuffer.allocate(1);
            channel.read(one, at);
            channel.write(one.put(0, (byte) ~one.get(0)).clear(), at);
        }
    }

    private static Path firstSegment(Path directory) throws Exception {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.endsWith("wal-0000000000000001.log"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static void shorten(Path file) throws Exception {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(4096);
        }
    }
}
