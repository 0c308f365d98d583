package dev.lockstep.raft.storage.recovery;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static dev.lockstep.raft.storage.Samples.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReplicaWrite;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.disk.Disk;
import dev.lockstep.raft.storage.format.BatchHeader;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.format.CorruptDataException;
import dev.lockstep.raft.storage.index.RecordEncoder;
import dev.lockstep.raft.storage.io.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a record is must be known when any one block is lost. */
class DirectoryRedundancyTest {
    private final CrashDisk disk = new CrashDisk();

    private static LogStore open(Disk disk) throws IOException {
        return FileStorage.on(disk, new Random(4))
                .withSegmentBytes(256 << 10)
                .open(Samples.CLUSTER, Samples.NODE);
    }

    @Test
    void everyDirectoryIsEchoedByTheNextBatchOrSharesNoBlockWithARecord()
            throws IOException, CorruptDataException {
        int[] sizes = {1, 3, 200, 247, 248, 400, 1, 1000, 2, 1};
        long last = 0;
        for (int size : sizes) {
            LogStore store = open(disk); // the echo is known after a restart too
            store.replica(GROUP);
            List<Entry> entries = new ArrayList<>();
            for (int i = 0; i < size; i++) {
                entries.add(entry(1, ++last, 20));
            }
            store.append(new ReplicaWrite(GROUP, null, new HardState(1, null), 0, entries));
            store.sync();
            store.close();
        }
        int echoed = 0;
        int apart = 0;
        BatchHeader before = null;
        ByteBuffer directoryBefore = ByteBuffer.allocate(0);
        for (ByteBuffer data : batches(disk.bytes(FileNames.segment(1)))) {
            BatchHeader batch = BatchHeader.read(data);
            if (before != null && batch.echoBytes() > 0) {
                assertThat(batch.echo(data)).isEqualTo(directoryBefore);
                echoed++;
            } else if (before != null) {
                int recordsEnd = BatchHeader.BYTES + before.recordBytes();
                int endings =
                        before.echoBytes() + before.directoryBytes() + BatchHeader.FOOTER_BYTES;
                assertThat(before.blocks() - Blocks.needed(endings))
                        .isGreaterThanOrEqualTo(Blocks.needed(recordsEnd));
                apart++;
            }
            before = batch;
            directoryBefore = batch.directory(data);
        }
        assertThat(echoed).isEqualTo(7);
        assertThat(apart).isEqualTo(3);
        try (LogStore store = open(disk)) {
            assertThat(Samples.log(store, GROUP)).hasSize((int) last);
        }
    }

    /** One sync of many groups, and one of many entries, each the last of all and in the middle. */
    @ParameterizedTest
    @CsvSource({"200, 1, false", "200, 1, true", "1, 400, false", "1, 400, true"})
    void corruptBlockOfALargeBatchLeavesAllOtherRecordsKnown(
            int groupCount, int entriesOfEach, boolean isFollowed) throws IOException {
        List<GroupId> groups = new ArrayList<>();
        LogStore store = open(disk);
        for (int i = 0; i < groupCount; i++) {
            groups.add(GroupId.of("group-" + i));
            store.replica(groups.get(i));
            store.append(Samples.term(groups.get(i), 1));
        }
        store.sync();
        int from = end(disk.bytes(FileNames.segment(1)));
        for (GroupId group : groups) {
            Entry[] entries = new Entry[entriesOfEach];
            for (int i = 0; i < entriesOfEach; i++) {
                entries[i] = entry(1, i + 1, 20);
            }
            store.append(Samples.entries(group, entries));
        }
        store.sync();
        int until = end(disk.bytes(FileNames.segment(1)));
        if (isFollowed) {
            store.append(Samples.term(groups.get(0), 2));
            store.sync();
        }
        store.close();
        assertThat(until - from).as("blocks").isGreaterThan(20);
        int mostLost = Blocks.BYTES / (RecordEncoder.ENTRY_OVERHEAD_BYTES + 20) + 2;
        for (int block = from; block < until; block++) {
            CrashDisk damaged = disk.copy();
            byte[] bytes = disk.bytes(FileNames.segment(1));
            Arrays.fill(bytes, block * Blocks.BYTES, (block + 1) * Blocks.BYTES, (byte) 0xff);
            damaged.put(FileNames.segment(1), bytes);
            int lost = 0;
            try (LogStore opened = open(damaged)) {
                for (GroupId group : groups) {
                    RecoveredReplica found = opened.replica(group);
                    assertThat(found.beganAnew()).as("%s, block %d", group, block).isNull();
                    assertThat(found.lastIndex()).isEqualTo(entriesOfEach);
                    lost += found.damaged().size();
                }
            }
            assertThat(lost).as("entries lost with block %d", block).isLessThanOrEqualTo(mostLost);
        }
    }

    /** The block behind the last one that isn't zeros. */
    private static int end(byte[] segment) {
        int end = segment.length;
        while (segment[end - 1] == 0) {
            end--;
        }
        return (end + Blocks.BYTES - 1) / Blocks.BYTES;
    }

    private static List<ByteBuffer> batches(byte[] segment) {
        Blocks blocks = new Blocks(ByteBuffer.wrap(segment));
        List<ByteBuffer> batches = new ArrayList<>();
        for (int at = 1; at < blocks.count() && blocks.generation(at) != 0; ) {
            ByteBuffer data = ByteBuffer.allocate((blocks.following(at) + 1) * Blocks.DATA_BYTES);
            while (data.hasRemaining()) {
                blocks.dataTo(at++, data);
            }
            batches.add(data.flip());
        }
        return batches;
    }
}
