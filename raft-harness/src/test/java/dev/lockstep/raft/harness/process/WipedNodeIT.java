package dev.lockstep.raft.harness.process;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Deletes a follower's directory. It must report {@code AMNESIA}, and cannot vote until it is
 * replaced.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("long")
class WipedNodeIT {
    @RegisterExtension private final ClusterExtension extension = new ClusterExtension();

    @Test
    void wipedNodeStopsVotingAndIsReplaced() throws Exception {
        FaultyFollower node = new FaultyFollower(extension.cluster());
        node.restartAndExpectReplacement(ScriptedNode::wipe, "AMNESIA", node.victim().name());
    }
}
