package dev.lockstep.raft.storage.snapshot;

import static dev.lockstep.raft.storage.Samples.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.CrashDisk;
import dev.lockstep.raft.storage.Samples;
import dev.lockstep.raft.storage.format.Blocks;
import dev.lockstep.raft.storage.io.FileNames;
import dev.lockstep.raft.storage.recovery.Recovery;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** What the log of a host says of damage, which may touch thousands of groups at once. */
@Isolated
class CorruptionLoggingTest {
    private final CrashDisk disk = new CrashDisk();

    /** Something that is logged. */
    private interface Action {
        void run() throws IOException;
    }

    private static List<String> loggedBy(Class<?> logging, Action action) throws IOException {
        Logger log = (Logger) LoggerFactory.getLogger(logging);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.addAppender(lines);
        log.setAdditive(false);
        Level before = log.getLevel();
        log.setLevel(Level.INFO);
        try {
            action.run();
        } finally {
            log.setLevel(before);
            log.setAdditive(true);
            log.detachAppender(lines);
        }
        return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    private void rotTheLastBlock() {
        byte[] bytes = disk.bytes(FileNames.segment(1));
        int end = bytes.length;
        while (bytes[end - 1] == 0) {
            end--;
        }
        bytes[(end - 1) / Blocks.BYTES * Blocks.BYTES + 100] ^= 0x20;
        disk.put(FileNames.segment(1), bytes);
    }

    @Test
    void resetOfManyGroupsIsLoggedOnce() throws IOException {
        LogStore store = Samples.open(disk, 1);
        for (int i = 0; i < 10; i++) {
            GroupId group = GroupId.of("g" + i);
            store.replica(group);
            store.append(Samples.term(group, 1));
        }
        store.sync();
        store.append(Samples.term(GroupId.of("g0"), 2));
        store.sync();
        store.close();
        rotTheLastBlock();

        List<String> lines =
                loggedBy(
                        Recovery.class,
                        () -> {
                            try (LogStore opened = Samples.open(disk, 2)) {
                                for (int i = 0; i < 10; i++) {
                                    assertThat(opened.replica(GroupId.of("g" + i)).beganAnew())
                                            .isNotNull();
                                }
                            }
                        });
        assertThat(lines).hasSize(1);
        assertThat(lines.get(0))
                .contains("10 of this host's groups", "g0", "7 more", FileNames.segment(1));
    }

    @Test
    void aCorruptHeaderIsReportedWithItsFile() throws IOException {
        try (LogStore store = Samples.open(disk, 1)) {
            store.replica(GROUP);
        }
        disk.flip(FileNames.segment(1), 3);
        assertThat(loggedBy(Recovery.class, () -> Samples.open(disk, 2).close()))
                .singleElement()
                .asString()
                .contains(FileNames.segment(1), "header", "Nothing is lost");
    }

    @Test
    void aCorruptSnapshotIsReportedWithItsGroup() throws IOException {
        SnapshotFiles files =
                new SnapshotFiles(
                        disk, new SnapshotSpaceGuard(disk, Samples.SMALL_SEGMENT, () -> false));
        LogPosition position = new LogPosition(1, 7);
        SnapshotMeta meta =
                new SnapshotMeta(position, 0, Samples.founding(true).initial(), Long.MAX_VALUE);
        assertThat(files.write(GROUP, meta, out -> {}).position()).isEqualTo(position);
        String name = SnapshotName.published(GROUP, position);
        disk.put(name, Arrays.copyOf(disk.bytes(name), 5));
        SnapshotFiles again =
                new SnapshotFiles(
                        disk, new SnapshotSpaceGuard(disk, Samples.SMALL_SEGMENT, () -> false));
        List<String> lines =
                loggedBy(
                        SnapshotRecovery.class,
                        () -> assertThat(again.recover(GROUP, LogPosition.ZERO)).isNull());
        assertThat(lines).hasSize(1);
        assertThat(lines.get(0)).contains("'" + GROUP + "'");
    }
}
