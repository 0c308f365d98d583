package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.model.Payload;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequiredRightsTest {
    private static final Right OWN = Right.OWN_LEASES;
    private static final Right OBSERVE = Right.names(false, "a");

    @Test
    void topicPrefixMustHoldAWholeName() {
        assertThat(RequiredRights.ofTopics(MapFormat.topic("a/1", "k\n")))
                .isEqualTo(Right.keys(false, "a/1", "k\n"));
        assertThat(RequiredRights.ofTopics(PermitTable.electionTopic("ea"))).isEqualTo(OBSERVE);
        assertThat(RequiredRights.ofTopics(PermitTable.grantTopic(12))).isEqualTo(OWN);
        assertThat(RequiredRights.ofTopics(LatchTable.topic("a"))).isEqualTo(OBSERVE);
        assertThat(RequiredRights.ofTopics(BucketFormat.topic(new RateLimit("a", 1, 1, 1))))
                .isEqualTo(OBSERVE);
        for (String prefix :
                List.of("", "m", "m/", "m/1", "m/3/ab", "m/0/", "m/01/a", "l/", "l/1", "x/1/a")) {
            assertThat(RequiredRights.ofTopics(prefix)).as(prefix).isNull();
        }
    }

    @Test
    void truncatedRequestsAreDenied() {
        byte[] whole = MapFormat.commit("m", Transaction.of(Write.put("k", "v"))).toByteArray();
        for (int length = 0; length < whole.length; length++) {
            Payload part = Payload.wrap(Arrays.copyOf(whole, length));
            assertThat(RequiredRights.ofCommand(part)).isNull();
            assertThat(RequiredRights.ofQuery(part)).isNull();
        }
    }
}
