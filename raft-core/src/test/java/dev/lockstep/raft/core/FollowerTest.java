package dev.lockstep.raft.core;

import static dev.lockstep.raft.core.CoreProbe.OPTIONS;
import static dev.lockstep.raft.core.CoreProbe.at;
import static dev.lockstep.raft.core.CoreProbe.diskOf;
import static dev.lockstep.raft.core.CoreProbe.entries;
import static dev.lockstep.raft.core.CoreProbe.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.Fault;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * The entries that a follower may treat as committed.
 *
 * <p>Known Raft bugs that these tests guard against:
 *
 * <ul>
 *   <li>A compacted previous entry is treated as a conflict.
 * </ul>
 */
class FollowerTest {
    private static CoreProbe follower(long term, List<Entry> log) {
        return CoreProbe.recover(OPTIONS, diskOf(term, log));
    }

    @Test
    void followerThatBrieflyLostItsLeaderStillLearnsTheCommitIndex() {
        CoreProbe follower = follower(1, entries(1, 1, 20));
        follower.append(2, 2, at(1, 20), List.of(entry(2, 21)), 20);
        follower.syncAll();
        follower.passDeadlines(1); // no heartbeat for a while
        follower.receive(2, new Heartbeat(2, 21, 5));

        assertThat(follower.core.commitIndex()).isEqualTo(21);
    }

    @Test
    void reopenedFollowerOfAnIdleLeaderLearnsTheCommitIndex() {
        List<Entry> log = new ArrayList<>(entries(1, 1, 20));
        log.add(entry(2, 21));
        CoreProbe follower = follower(2, log);
        follower.receive(2, new Heartbeat(2, 21, 5));
        assertThat(follower.core.commitIndex()).isEqualTo(21);

        CoreProbe reading = follower(2, log);
        reading.receive(2, new ReadIndexReply(2, 7, true, 21));
        assertThat(reading.core.commitIndex()).isEqualTo(21);
    }

    @Test
    void readIndexThatOvertakesItsEntriesCommitsOnlyThoseThatArrive() {
        CoreProbe follower = follower(2, entries(1, 1, 21));
        follower.receive(2, new ReadIndexReply(2, 7, true, 21));
        follower.append(2, 2, at(1, 19), List.of(), 0);
        assertThat(follower.core.commitIndex()).isEqualTo(19);

        follower.append(2, 2, at(1, 19), entries(2, 20, 22), 0);
        assertThat(follower.core.commitIndex()).isEqualTo(21);
    }

    @Test
    void unverifiedTailOfAnOlderTermIsNeverCommittedByAHeartbeat() {
        CoreProbe follower = follower(2, entries(1, 1, 21));
        follower.receive(2, new Heartbeat(2, 21, 5));
        follower.receive(2, new Heartbeat(2, 40, 6));
        follower.receive(2, new ReadIndexReply(2, 7, true, 21));
        assertThat(follower.core.commitIndex()).isZero();
    }

    @Test
    void compactedPreviousEntryIsNotAConflict() {
        CoreProbe follower = CoreProbe.compacted(10, 12);
        follower.append(2, 1, at(1, 5), entries(1, 6, 13), 13);
        follower.syncAll();

        assertThat(follower.sentTo(2, AppendRejected.class)).isEmpty();
        assertThat(follower.sentTo(2, AppendAccepted.class))
                .containsExactly(new AppendAccepted(1, 13));
        Effect.Persist write = follower.effects(Effect.Persist.class).get(0);
        assertThat(write.truncateFrom()).isZero();
        assertThat(write.entries()).containsExactly(entry(1, 13));
        assertThat(follower.core.commitIndex()).isEqualTo(13);
    }

    /** Committed entries are never dropped, not even on a leader's request. */
    @Test
    void appendThatWouldTruncateCommittedEntriesHaltsTheReplica() {
        CoreProbe follower = follower(2, entries(2, 1, 3));
        follower.append(2, 2, at(2, 3), List.of(), 3);
        follower.syncAll();
        assertThat(follower.core.commitIndex()).isEqualTo(3);
        follower.sent();
        follower.effects();
        follower.append(3, 3, at(2, 2), entries(3, 3, 5), 5);
        assertThat(follower.core.fault().code()).isEqualTo(Fault.Code.BUG);
        assertThat(follower.core.fault().message())
                .contains("from index 3, but its commit index is 3");
        assertThat(follower.core.last()).isEqualTo(at(2, 3));
        assertThat(follower.core.commitIndex()).isEqualTo(3);
        assertThat(follower.effects()).singleElement().isInstanceOf(Effect.Halt.class);
        assertThat(follower.sent()).isEmpty();
    }
}
