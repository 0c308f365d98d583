package dev.lockstep.raft.client;

import static dev.lockstep.raft.client.TestCluster.failure;
import static dev.lockstep.raft.client.TestCluster.seeded;
import static dev.lockstep.raft.client.TestCluster.until;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a proxy that repeats or loses whole frames cannot make a command run twice. */
@Timeout(60)
@Tag("slow")
class FrameOrderTest {
    private static final Payload COMMAND = Payload.of("the command");
    private static final int TYPE_OFFSET = 16;
    private static final int RESULT_TYPE = 66;

    private final AtomicBoolean injected = new AtomicBoolean();
    private TestCluster cluster;
    private GroupClient group;
    private Link link;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new TestCluster(directory);
        cluster.start("n1");
        String address = cluster.serve("n1");
        link = cluster.links.get("n1");
        link.frameCopies = frame -> 1;
        group = cluster.remote(seeded(address));
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private static boolean isCommand(byte[] frame) {
        return new String(frame, ISO_8859_1).contains(COMMAND.asString());
    }

    private ToIntFunction<byte[]> copiesOfFirst(Predicate<byte[]> match, int copies) {
        return frame -> match.test(frame) && injected.compareAndSet(false, true) ? copies : 1;
    }

    @Test
    void repeatedRequestRunsAtMostOnce() {
        link.frameCopies = copiesOfFirst(FrameOrderTest::isCommand, 2);
        RaftSession session = group.openSession().join();

        assertThat(failure(group.propose(COMMAND)))
                .matches(e -> e == null || e.mayHaveTakenEffect());

        assertThat(injected).isTrue();
        assertThat(session.propose(COMMAND).join().asLong()).isBetween(1L, 2L);
    }

    @Test
    void lostRequestClosesTheConnection() {
        link.frameCopies = copiesOfFirst(FrameOrderTest::isCommand, 0);

        var lost = group.propose(COMMAND);

        assertThat(failure(lost))
                .isInstanceOf(OutcomeUnknown.class)
                .hasMessageContaining("the connection to");
    }

    @Test
    void commandWhoseResponseWasLostIsNotResentAfterAGracefulClose() throws IOException {
        link.frameCopies = copiesOfFirst(frame -> frame[TYPE_OFFSET] == RESULT_TYPE, 0);
        ClientServer closing = cluster.servers.get("n1");
        var unanswered = group.propose(COMMAND);
        until(injected::get);
        cluster.serveOnAnotherPort("n1");

        closing.close();

        assertThat(failure(unanswered)).isInstanceOf(OutcomeUnknown.class);
        assertThat(cluster.local("n1").read(Payload.EMPTY).join().asLong()).isEqualTo(1);
    }
}
