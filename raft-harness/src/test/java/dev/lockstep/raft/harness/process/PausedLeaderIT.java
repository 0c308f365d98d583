package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Pauses the leader while another is elected. It must serve no stale read, and become a follower.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
class PausedLeaderIT {
    private static final Duration PAUSE = ScriptedCluster.ELECTION_TIMEOUT.multipliedBy(3);
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);
    private static final long WRITES = 50;
    private static final String KEY = "register";
    private static final Reply NEW = Reply.bulk("new");

    @RegisterExtension private final ClusterExtension extension = new ClusterExtension();

    @Test
    void pausedLeaderServesNoStaleReadAndStepsDown() throws Exception {
        ScriptedCluster cluster = extension.cluster();
        try (RecordedLoad load = cluster.startLoad()) {
            load.awaitProgress(cluster.nodes(), WRITES);
            ScriptedNode paused = cluster.awaitLeader();
            write(paused, "old");
            long term = cluster.term();

            try (RespClient reader = RespClient.connect(paused.redisPort(), REPLY_TIMEOUT)) {
                assertThat(reader.call("GET", KEY)).isEqualTo(Reply.bulk("old"));
                pauseWhileOthersContinue(cluster, paused, reader, load);
                assertThat(reader.receive())
                        .satisfiesAnyOf(
                                reply -> assertThat(reply).isEqualTo(NEW),
                                reply -> assertThat(reply).isInstanceOf(Reply.Failure.class));
            }
            try (NodeClient reader = paused.client()) {
                String value = reader.read(jedis -> jedis.get(KEY));
                assertThat(value).isEqualTo("new");
            }

            load.awaitProgress(cluster.nodes(), WRITES);
            load.stop();
            cluster.awaitLeader();
            assertThat(cluster.term()).isGreaterThan(term);
            load.check(cluster.nodes());
        }
    }

    /** Returns when the paused node resumes, with a read waiting for it. */
    private static void pauseWhileOthersContinue(
            ScriptedCluster cluster, ScriptedNode paused, RespClient reader, RecordedLoad load)
            throws Exception {
        List<ScriptedNode> others = cluster.others(paused);
        try (ActiveFault pause = paused.pause()) {
            ScriptedNode successor = cluster.awaitLeader(others);
            load.awaitProgress(others, WRITES);
            pause.awaitLength(PAUSE);
            write(successor, "new");
            // The read waits in the socket, so the node handles it right after it resumes.
            reader.send("GET", KEY);
            reader.flush();
        }
    }

    private static void write(ScriptedNode node, String value) {
        try (NodeClient client = node.client()) {
            assertThat(client.run(jedis -> jedis.set(KEY, value))).isInstanceOf(Outcome.Done.class);
        }
    }
}
