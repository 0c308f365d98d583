package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.Transport;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The transport rejects the leader's response to a forwarded command. */
@Timeout(60)
class UnsentReplyTest {
    /** A deadline longer than the test's timeout, so a test cannot pass by waiting for it. */
    private static final RaftOptions LONG_TIMEOUTS =
            ThreeHosts.stableLeader(RaftOptions.defaults())
                    .proposalTimeout(Duration.ofMinutes(10))
                    .build();

    private static final int MOST_BYTES = 16 << 20;

    private final AtomicInteger refusals = new AtomicInteger();

    private Transport bounded(Transport carrier) {
        return new PassingTransport(carrier) {
            @Override
            public boolean send(NodeId to, Envelope envelope) {
                return !(envelope.message() instanceof ProposalReply reply && refuses(reply))
                        && super.send(to, envelope);
            }

            @Override
            public long maxMessageBytes() {
                return MOST_BYTES;
            }
        };
    }

    private boolean refuses(ProposalReply reply) {
        return reply.result().size() > MOST_BYTES || refusals.getAndDecrement() > 0;
    }

    @Test
    void unsentReplyIsResent() throws Exception {
        try (ThreeHosts hosts = new ThreeHosts(LONG_TIMEOUTS).through(this::bounded)) {
            hosts.startAll(SumMachine::new);
            String follower = hosts.follower();
            hosts.add(follower, 1);
            refusals.set(3);
            hosts.add(follower, 1);
            assertThat(refusals).hasValueLessThanOrEqualTo(0);
            assertThat(hosts.sumOn(follower)).isEqualTo(2);
        }
    }

    /** The retry does not depend on how long a leader may be silent. */
    @Test
    void unsentReplyIsResentPromptlyToAConnectedHost() throws Exception {
        RaftOptions rare =
                LONG_TIMEOUTS
                        .with()
                        .electionTimeout(Duration.ofMinutes(5))
                        .heartbeatInterval(Duration.ofMillis(100))
                        .build();
        try (ThreeHosts hosts = new ThreeHosts(rare).through(this::bounded)) {
            hosts.startAll(SumMachine::new);
            String follower = hosts.follower();
            hosts.add(follower, 1);
            refusals.set(1);
            hosts.add(follower, 1);
            assertThat(refusals).hasValueLessThanOrEqualTo(0);
        }
    }

    @Test
    void oversizedReplyEndsTheProposalAsUnknownAtOnce() throws Exception {
        try (ThreeHosts hosts = new ThreeHosts(LONG_TIMEOUTS).through(this::bounded)) {
            hosts.startAll(
                    () ->
                            new SumMachine() {
                                @Override
                                public Payload apply(Command command) {
                                    Payload unusedSum = super.apply(command);
                                    return Payload.wrap(new byte[MOST_BYTES + 1]);
                                }
                            });
            RaftGroup follower = hosts.on(hosts.follower());
            assertThatThrownBy(() -> get(follower.propose(Payload.of(1))))
                    .hasCauseInstanceOf(OutcomeUnknown.class)
                    .hasMessageContaining("has taken effect");
            RaftSession session = get(follower.openSession());
            assertThatThrownBy(() -> get(session.propose(Payload.of(1))))
                    .hasCauseInstanceOf(OutcomeUnknown.class)
                    .hasMessageContaining("has taken effect");
            assertThat(hosts.sumOn(hosts.leader())).isEqualTo(2);
        }
    }
}
