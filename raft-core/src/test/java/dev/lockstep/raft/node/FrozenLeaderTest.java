package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A frozen host, like a stopped process: it stays connected but sends nothing. */
@Timeout(60)
class FrozenLeaderTest {
    private final Set<NodeId> frozen = ConcurrentHashMap.newKeySet();
    private final ThreeHosts cluster =
            new ThreeHosts(
                            RaftOptions.defaults()
                                    .with()
                                    // After a pause of this length, the change is refused.
                                    .electionTimeout(Duration.ofSeconds(2))
                                    .proposalTimeout(Duration.ofSeconds(20))
                                    .build())
                    .through(Freezable::new);

    private final class Freezable extends PassingTransport {
        private NodeId self;

        Freezable(Transport carrier) {
            super(carrier);
        }

        @Override
        public void start(HostIdentity identity, Peers peers, Receiver receiver)
                throws IOException {
            self = identity.node();
            super.start(identity, peers, receiver);
        }

        @Override
        public boolean send(NodeId to, Envelope envelope) {
            return frozen.contains(self) || frozen.contains(to) || super.send(to, envelope);
        }
    }

    @AfterEach
    void close() throws IOException {
        frozen.clear();
        cluster.close();
    }

    @Test
    @Tag("slow")
    void changeSentToAFrozenLeaderIsMadeByTheNextLeader() throws Exception {
        cluster.startAll(SumMachine::new);
        cluster.add("n1", 1);
        String leader = cluster.leader();
        frozen.add(NodeId.of(leader));
        CompletableFuture<Configuration> removed =
                cluster.on(ThreeHosts.otherThan(leader))
                        .changeMembers(MembershipChange.builder().remove(leader).build());
        assertThat(ThreeHosts.get(removed).membership().on(NodeId.of(leader))).isNull();
    }
}
