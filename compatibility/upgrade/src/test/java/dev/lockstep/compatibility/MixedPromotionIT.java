package dev.lockstep.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.compatibility.PausingCounter.Behavior;
import dev.lockstep.raft.model.MembershipChange.Action;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Promotes a learner of the release under a leader of this version, and the other way round. The
 * learner's host requests every change, so each is forwarded between the versions.
 *
 * <p>A leader often learns one fact in two ways. Each test therefore leaves it only the signal that
 * the test's comment names. The leader is the only voter, so no election can replace it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MixedPromotionIT {
    private static final List<String> NODES = List.of("old", "new");
    private static final String LEARNER = "learner.*";
    private static final String COMPARING = "learner COMPARING";
    private static final String DIFFERS = "learner DIFFERS";
    private static final String VOTER = "voter";

    private MixedCluster cluster;
    private RemoteReplica leader;
    private RemoteReplica learner;

    @BeforeAll
    void startCluster(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        cluster = new MixedCluster(directory, "promotions", MembersHost.class, "old", "new");
        cluster.configure(node -> "proposal-timeout=30s");
        cluster.configure(node -> "transport.max-backoff=400ms");
        configureLearners("exempt", "compare-state-on-open=false");
        configureLearners("held", "election-priority=0"); // it is a voter at first
        cluster.startWithoutWaiting(Release.version(), "old");
        cluster.startWithoutWaiting(Version.current(), "new");
        assertThat(cluster.host("old").awaitReply())
                .as("the version of Lockstep")
                .isNotEqualTo(cluster.host("new").awaitReply());
    }

    private void configureLearners(String group, String setting) {
        cluster.configure(node -> "groups." + group + "-" + node + "." + setting);
    }

    /** A paused hash would delay those of the host's other groups. */
    @AfterEach
    void closeGroup() throws Exception {
        learner.ask("resume");
        learner.ask("close");
        leader.ask("close");
    }

    @AfterAll
    void stopCluster() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** Priority 0: a learner that is still applying the log has not asked for its comparison. */
    @ParameterizedTest
    @FieldSource("NODES")
    void pendingLearnerIsPromotedOnlyWhenCleared(String node) throws Exception {
        open("pending", node, Behavior.PAUSES_IN_APPLY);
        learner.change(Action.ADD_VOTER, LEARNER);
        learner.awaitRole(COMPARING);
        // A joining host stops its retries when a refusal ends with this text.
        learner.await(".* is already a member", "change", "JOIN", node);
        assertThat(leader.ask("propose", "")).isEqualTo("2");
        learner.awaitRole(COMPARING);

        learner.ask("resume");
        learner.awaitRole(VOTER);
    }

    /** A priority above 0: the leader would wait in vain for this learner's hash. */
    @ParameterizedTest
    @FieldSource("NODES")
    void learnerThatNeedsNoComparisonIsPromotedWithoutOne(String node) throws Exception {
        open("exempt", node, Behavior.PAUSES_IN_HASH);
        learner.change(Action.ADD_VOTER, VOTER);
    }

    /** The learner's hash, and the leader's verdict on it. */
    @ParameterizedTest
    @FieldSource("NODES")
    void learnerWithAnotherStateIsNotPromoted(String node) throws Exception {
        open("wrong", node, Behavior.MISCOUNTS);
        learner.change(Action.ADD_VOTER, LEARNER);
        learner.await("STATE_DIVERGED.*", "standing");
        // A verdict before the leader's next heartbeat precedes its record of the learner.
        learner.awaitRole(DIFFERS + "|learner CATCHING_UP");
    }

    /**
     * The reserved stall: a reopened leader has no hash of a learner that recorded a difference.
     */
    @ParameterizedTest
    @FieldSource("NODES")
    void learnerThatReportsADifferenceIsPromotedOnlyWhenCleared(String node) throws Exception {
        open("held", node, Behavior.CORRECT);
        learner.change(Action.ADD_VOTER, VOTER);
        learner.open(Behavior.MISCOUNTS);
        learner.await("held", "standing");
        // The held replica stores this entry after it has recorded the difference.
        assertThat(leader.ask("propose", "")).isEqualTo("2");
        leader.ask("close");
        learner.open(Behavior.PAUSES_IN_HASH);
        leader.open(Behavior.CORRECT);
        learner.change(Action.DEMOTE, LEARNER);
        learner.await("done|.* is already a member", "change", "ADD_VOTER", node);
        learner.awaitRole(DIFFERS);

        learner.ask("resume");
        learner.awaitRole(VOTER);
    }

    /** Opens a group with one command on the other host, and a replica that is no member yet. */
    private void open(String group, String node, Behavior behavior) throws Exception {
        String other = NODES.get(1 - NODES.indexOf(node));
        leader = RemoteReplica.ofFounder(cluster, group + "-" + node, other);
        learner = leader.on(node);
        learner.open(behavior);
        leader.open(Behavior.CORRECT);
        leader.await("ready", "standing");
        assertThat(leader.ask("propose", "")).isEqualTo("1");
    }
}
