package dev.lockstep.raft.transport.netty.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TakeoverCheckTest {
    @Test
    void sentenceOfReleasedHostsProvesACopy() {
        UUID directory = new UUID(1, 2);
        HostIdentity self = new HostIdentity(new ClusterId("c"), NodeId.of("n2"), directory, 7, 8);
        String boot = "node n2 connected with boot 7 of directory " + directory;

        assertThat(provesCopy(self, boot + ", but runs on a copy: boot 6 responds")).isTrue();
        assertThat(provesCopy(self, boot + ", but boot 6 is still connected")).isFalse();
    }

    private static boolean provesCopy(HostIdentity self, String refusal) {
        return TakeoverCheck.provesCopy(self, new Fault(Fault.Code.WRONG_PEER, refusal));
    }
}
