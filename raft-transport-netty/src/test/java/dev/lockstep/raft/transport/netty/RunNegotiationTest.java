package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Run;
import dev.lockstep.raft.spi.Envelope;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The handshake of each connection decides whether it carries runs. */
class RunNegotiationTest extends LeakChecked {
    private static final Run RUN =
            Run.of(new Entry(1, 1, EntryKind.COMMAND, 9, Payload.of("a")))
                    .followedBy(List.of(Payload.of("b"), Payload.of("c")));
    private static final Envelope APPEND =
            new Envelope(
                    7,
                    new ReplicaId(NodeId.of("n1"), new UUID(1, 2)),
                    new AppendEntries(1, LogPosition.ZERO, RUN, 0));

    private final TestNet net = new TestNet("n1", "n2");

    @AfterEach
    void close() {
        net.close();
    }

    private static int runsIn(Envelope received) {
        assertThat(received).isEqualTo(APPEND);
        return Entries.of(((AppendEntries) received.message()).entries()).runCount();
    }

    @Test
    void hostOfThisReleaseGetsARun() throws IOException {
        TestHost two = net.start("n2");
        TestHost one = net.start("n1");
        one.awaitEvent("connected n2");

        assertThat(one.send("n2", APPEND)).isTrue();
        two.awaitReceived(1);
        assertThat(runsIn(two.received.iterator().next())).isEqualTo(1);
    }

    @Test
    void hostThatNamesNoFeatureLevelGetsEachEntry() throws IOException {
        try (ServerSocket server = RawPeer.listen()) {
            net.name("n2", (InetSocketAddress) server.getLocalSocketAddress());
            TestHost one = net.startKnowing("n1", "n2");
            try (RawPeer two = RawPeer.answer(server, Samples.identity("n2", 1))) {
                one.awaitEvent("connected n2");

                assertThat(one.send("n2", APPEND)).isTrue();
                assertThat(runsIn(two.readEnvelope())).isEqualTo(3);
            }
        }
    }
}
