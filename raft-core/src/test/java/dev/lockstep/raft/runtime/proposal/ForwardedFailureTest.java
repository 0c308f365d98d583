package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.runtime.request.ReplyCompletion;
import dev.lockstep.raft.runtime.request.ReplyFields;
import dev.lockstep.raft.runtime.result.ResultAccount;
import dev.lockstep.raft.spi.MemoryBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForwardedFailureTest {
    @ParameterizedTest
    @CsvSource({
        "OVERWRITTEN, OVERWRITTEN",
        "NO_LEADER, NO_LEADER",
        "CLOSED, NO_LEADER",
        "HALTED, NO_LEADER",
        "REFUSED, REFUSED",
        "TOO_LARGE, REFUSED"
    })
    void followerCanTellAFailoverFromARefusal(NotDone.Reason onLeader, NotDone.Reason onFollower) {
        List<ReplyCompletion.Reply> sent = new ArrayList<>();
        new ReplyCompletion(7, new ResultAccount(new MemoryBudget(1 << 20)), sent::add)
                .notDone(new NotDone(onLeader, "why"));

        NotDone received = ReplyFields.cause(sent.get(0).in(3));

        assertThat(received.reason()).isEqualTo(onFollower);
        assertThat(received).hasMessage("why");
    }
}
