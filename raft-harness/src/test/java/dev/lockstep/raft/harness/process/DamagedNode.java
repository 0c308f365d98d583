package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.NodeStatus;
import java.util.List;

/** A follower that comes to harm while it is down and clients go on, and is started again. */
final class DamagedNode {
    static final long WRITES = 50;

    private final ScriptedCluster cluster;
    private final ScriptedNode victim;
    private final List<ScriptedNode> others;

    DamagedNode(ScriptedCluster cluster) throws InterruptedException {
        this.cluster = cluster;
        victim = cluster.others(cluster.awaitLeader()).get(0);
        others = cluster.others(victim);
    }

    /** What happens to it. */
    interface Harm {
        void to(ScriptedNode node) throws Exception;
    }

    ScriptedNode victim() {
        return victim;
    }

    void damageAndRestart(RecordedLoad load, Harm harm) throws Exception {
        load.awaitProgress(cluster.nodes(), WRITES);
        victim.stop();
        harm.to(victim);
        load.awaitProgress(others, WRITES);
        cluster.start(victim);
    }

    /** It says why it isn't the member that it was, the others go on, and it is taken in again. */
    void restartAndExpectReplacement(Harm harm, String fault, String named) throws Exception {
        try (RecordedLoad load = cluster.startLoad()) {
            damageAndRestart(load, harm);
            NodeStatus warned = victim.awaitFault();
            assertThat(warned.fault()).startsWith(fault).contains(named);
            assertThat(victim.log().contains(fault)).as("it stands in the log, too").isTrue();
            load.awaitProgress(others, WRITES);

            cluster.replace(victim);
            load.awaitProgress(cluster.nodes(), WRITES);
            load.check(cluster.nodes());
        }
    }
}
