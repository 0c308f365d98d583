package dev.lockstep.raft.storage.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Tool.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class RecoverGroupTest {
    private static final Fault DIVERGED = new Fault(Fault.Code.STATE_DIVERGED, "it differs.");

    @TempDir Path root;

    private Path at(String name) {
        return root.resolve(name);
    }

    private static void succeeds(Object... arguments) {
        Result result = Tool.run(arguments);
        assertThat(result.exit()).as(result.toString()).isZero();
    }

    private LogStore open(String name) throws IOException {
        return FileStorage.in(at(name))
                .withSegmentBytes(64 << 10)
                .open(new ClusterId("c"), NodeId.of("n1"));
    }

    private void createHealthyAndDivergedGroup() throws Exception {
        try (Cluster cluster = new Cluster("c").withStableLeaders()) {
            cluster.start("n1", at("n1")).start("n2", at("n2")).start("n3", at("n3"));
            for (String group : List.of("healthy", "diverged")) {
                cluster.open(group, "n1", "n2", "n3");
                Cluster.add(cluster.group("n1", group), 1);
            }
        }
        try (LogStore store = open("n1")) {
            store.recordFault(GroupId.of("diverged"), DIVERGED);
        }
    }

    @Test
    void divergedReplicaIsRefusedAndStaysHaltedWhenAnotherGroupIsRecovered() throws Exception {
        createHealthyAndDivergedGroup();
        Result refused = recover("diverged");
        assertThat(refused.exit()).isEqualTo(StorageCommand.REFUSED);
        assertThat(refused.err()).contains("STATE_DIVERGED");
        assertThat(at("new")).doesNotExist();

        assertThat(recover("healthy").exit()).isZero();
        try (LogStore store = open("new")) {
            assertThat(store.recordedFault(GroupId.of("diverged"))).isEqualTo(DIVERGED);
            assertThat(store.recordedFault(GroupId.of("healthy"))).isNull();
            assertThat(store.replica(GroupId.of("healthy")).membership().voters()).hasSize(1);
        }
    }

    private Result recover(String group) {
        return Tool.run(
                "recover-group",
                at("n1"),
                "--into",
                at("new"),
                "--group",
                group,
                "--index-floor=50",
                "--yes");
    }

    /** The group's log has configurations, which name the replicas that are lost later. */
    @Test
    @Tag("slow")
    void lostReplicasReturnAndRejoinWhileTheOtherGroupKeepsItsHistory() throws Exception {
        try (Cluster cluster = new Cluster("c", "sum", "other")) {
            cluster.start("n1", at("n1")).start("n2", at("n2")).start("n3", at("n3"));
            cluster.change("n1", MembershipChange.builder().demote("n3").build());
            cluster.change("n1", MembershipChange.builder().addVoter("n3").build());
            cluster.awaitVoter("n1", "n3");
            cluster.add("n1", 5);
            Cluster.add(cluster.group("n1", "other"), 7);
            UUID history = cluster.group("n1").history().orElseThrow();
            UUID other = cluster.group("n1", "other").history().orElseThrow();
            List<ReplicaId> voters = cluster.group("n1", "other").members().membership().voters();
            cluster.stop("n1");
            LogPosition lost = cluster.add("n2", 100);
            cluster.stop("n2");
            cluster.stop("n3");

            assertThat(Tool.run("recover", at("n1"), "--into", at("new"), "--cluster", "d").out())
                    .contains("Warning: the cluster may have other groups");
            succeeds(
                    "recover-group",
                    at("n1"),
                    "--into",
                    at("new"),
                    "--group=sum",
                    "--index-floor=50",
                    "--yes");
            cluster.start("n1", at("new"));
            LogPosition token = cluster.add("n1", 1);
            assertThat(token.term()).isGreaterThan(lost.term());
            assertThat(token.index()).isGreaterThan(lost.index());
            assertThat(cluster.group("n1").history().orElseThrow()).isNotEqualTo(history);

            for (String node : List.of("n2", "n3")) {
                cluster.start(node, at(node));
            }
            for (String node : List.of("n2", "n3")) {
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> cluster.status(node).role() == Role.HALTED);
                assertThat(cluster.status(node).fault().message()).contains("recovered without it");
            }
            cluster.stop("n2");
            assertThat(Tool.run("drop-group", at("n2"), "--group=sum").exit())
                    .isEqualTo(StorageCommand.REFUSED);
            succeeds("drop-group", at("n2"), "--group=sum", "--yes");
            cluster.start("n2", at("n2"));
            cluster.change("n1", MembershipChange.builder().addVoter("n2").build());
            cluster.awaitVoter("n1", "n2");
            assertThat(cluster.sum("n2")).isEqualTo(6);

            for (String node : List.of("n1", "n2")) {
                var group = cluster.group(node, "other");
                assertThat(Cluster.sum(group, ReadLevel.LINEARIZABLE)).isEqualTo(7);
                assertThat(group.history()).contains(other);
                assertThat(group.members().membership().voters()).isEqualTo(voters);
                assertThat(group.status().fault()).isNull();
            }
        }
        try (DataDirectory directory = DataDirectory.shared(at("new"));
                LogStore store = directory.open()) {
            assertThat(store.replica(GroupId.of("sum")).configurations())
                    .as("a replica trusts every member that its log mentions")
                    .allMatch(
                            entry ->
                                    MembershipFormat.decode(entry.payload()).on(NodeId.of("n3"))
                                            == null);
        }
    }
}
