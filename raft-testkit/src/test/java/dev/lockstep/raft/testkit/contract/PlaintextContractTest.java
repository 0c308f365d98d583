package dev.lockstep.raft.testkit.contract;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Isolated
class PlaintextContractTest extends TransportContract {
    static final NettyOptions SMALL_FRAMES =
            NettyOptions.defaults().with().maxFrameBytes(2 << 20).build();
    private static final Logger LOG =
            (Logger) LoggerFactory.getLogger("dev.lockstep.raft.transport");

    @BeforeAll
    static void hideExpectedRefusals() {
        LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void restoreLogging() {
        LOG.setLevel(null);
    }

    @Override
    protected Transport transport(ClusterId cluster, NodeId node) {
        return NettyTransport.plaintext();
    }
}
