package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.SnapshotTask;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each kind of task runs the matching method of its runner. */
class SnapshotTaskTest {
    private static final LogPosition POSITION = new LogPosition(5, 9);
    private static final SnapshotMeta META =
            new SnapshotMeta(POSITION, 0, Membership.ofVoters(List.of(id(1))), 0);
    private static final SnapshotId FILE = new SnapshotId(POSITION, 10, 1);

    private static final class Log implements SnapshotTask.Runner {
        final List<String> done = new ArrayList<>();

        @Override
        public void take(SnapshotTask.Take work) {
            done.add("take " + work.meta().position());
        }

        @Override
        public void restore(SnapshotTask.Restore work) {
            done.add("restore " + work.meta().position());
        }

        @Override
        public void sendChunk(SnapshotTask.SendChunk work) {
            done.add("send to " + work.to().node());
        }

        @Override
        public void storeChunk(SnapshotTask.StoreChunk work) {
            done.add("store at " + work.offset());
        }

        @Override
        public void abandon(SnapshotTask.Abandon work) {
            done.add("abandon");
        }

        @Override
        public void drop(SnapshotTask.Drop work) {
            done.add("drop " + work.position());
        }
    }

    @Test
    void eachTaskKindRunsItsOwnMethodOnce() {
        Log log = new Log();
        List<SnapshotTask> all =
                List.of(
                        new SnapshotTask.Take(META),
                        new SnapshotTask.Restore(META),
                        new SnapshotTask.SendChunk(id(2), POSITION, null, 0, 4),
                        new SnapshotTask.StoreChunk(FILE, 4, Payload.of("4567")),
                        new SnapshotTask.Abandon(),
                        new SnapshotTask.Drop(POSITION));
        for (SnapshotTask work : all) {
            work.runOn(log);
        }
        assertThat(log.done)
                .containsExactly(
                        "take " + POSITION,
                        "restore " + POSITION,
                        "send to n2",
                        "store at 4",
                        "abandon",
                        "drop " + POSITION);
    }
}
