package dev.lockstep.raft.runtime.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ProposalReply.Outcome;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RemovalNoticeTest {
    private static final UUID HISTORY = new UUID(1, 2);
    private static final Membership MEMBERS =
            Membership.ofVoters(List.of(new ReplicaId(NodeId.of("n1"), new UUID(0, 1))));
    private static final RemovalNotice NOTICE =
            new RemovalNotice(HISTORY, new LogPosition(3, 9), new Configuration(7, MEMBERS, true));

    private static ProposalReply reply(Outcome outcome, Payload result) {
        return new ProposalReply(3, -1, outcome, 9, result);
    }

    @Test
    void noticeSurvivesEncoding() {
        assertThat(RemovalNotice.in(reply(Outcome.DONE, NOTICE.encode()))).isEqualTo(NOTICE);
    }

    @Test
    void repliesOfEarlierVersionsAndTruncatedOnesAreNoNotice() {
        assertThat(RemovalNotice.in(reply(Outcome.DONE, PeerRequestFormat.encodeCopyCount(0))))
                .isNull();
        assertThat(RemovalNotice.in(reply(Outcome.NOT_LEADER, Payload.EMPTY))).isNull();
        byte[] whole = NOTICE.encode().toByteArray();
        for (int size = 0; size < whole.length; size++) {
            Payload part = Payload.wrap(Arrays.copyOf(whole, size));
            assertThat(RemovalNotice.in(reply(Outcome.DONE, part))).isNull();
        }
    }

    @Test
    void noticeOfAnotherHistoryProvesNothing() {
        assertThat(NOTICE.supersedes(HISTORY, LogPosition.ZERO)).isTrue();
        assertThat(NOTICE.supersedes(new UUID(1, 3), LogPosition.ZERO)).isFalse();
        assertThat(NOTICE.supersedes(null, LogPosition.ZERO)).isFalse();
    }

    @Test
    void noticeProvesNothingWhileALocalEntryMayStillCommit() {
        assertThat(NOTICE.supersedes(HISTORY, new LogPosition(3, 9))).isTrue();
        assertThat(NOTICE.supersedes(HISTORY, new LogPosition(2, 50))).isTrue();
        assertThat(NOTICE.supersedes(HISTORY, new LogPosition(3, 10))).isFalse();
        assertThat(NOTICE.supersedes(HISTORY, new LogPosition(4, 8))).isFalse();
    }
}
