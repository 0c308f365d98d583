package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard loses two voters while other hosts have opened replicas to receive it. */
class LostQuorumTest {
    private final SimulatedHosts hosts = new SimulatedHosts(1, 2);
    @TempDir Path files;
    private SimulatedBackup backup;
    private String survivor;

    /** The hosts of the other shard, which stays healthy. */
    private List<String> others;

    private List<String> receivers;

    private List<String> voters(int shard) {
        return Nodes.of(hosts.leader(shard).members().membership().voters()).stream()
                .map(NodeId::value)
                .toList();
    }

    private SimulatedBackup backUp(int shard) throws IOException {
        return SimulatedBackup.save(
                hosts.join(hosts.leader(shard).backup()), files.resolve("backup" + shard));
    }

    private RaftGroup replica(String node) {
        return hosts.host(node).group(hosts.groupName(0));
    }

    /** Loses two voters of shard 0 once a host that is to receive it has this many entries. */
    private void loseQuorum(boolean hasCommands, int entries) throws IOException {
        hosts.set = node -> Shards.builder("s", 2).store(files.resolve(node), store -> new Tally());
        hosts.found(6).pass(3000);
        if (hasCommands) {
            hosts.join(hosts.leader(0).propose(Payload.of(7)));
        }
        backup = backUp(0);
        others = voters(1);
        String leader = hosts.leader(0).status().node().value();
        survivor =
                voters(0).stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
        List<String> lost = voters(0).stream().filter(node -> !node.equals(survivor)).toList();
        List<String> left = hosts.all().stream().filter(node -> !lost.contains(node)).toList();
        var unused = hosts.shards(survivor).setHosts(left);
        hosts.time.runUntil(
                () ->
                        others.stream()
                                .map(this::replica)
                                .anyMatch(
                                        group ->
                                                group != null
                                                        && group.status().lastIndex() >= entries),
                TimeUnit.MINUTES.toNanos(1));
        lost.forEach(hosts::wipe);
        hosts.pass(15_000);
        receivers = others.stream().filter(node -> replica(node) != null).toList();
        assertThat(receivers).isNotEmpty();
    }

    private void restart(String node) {
        hosts.crash(node);
        hosts.start(node);
    }

    private void assertOthersAreReady() {
        hosts.await("the other hosts are ready", () -> others.stream().allMatch(hosts::isReady));
        others.forEach(node -> hosts.join(hosts.shards(node).awaitReady()));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void receiversStayReadyAlsoAfterARestart(int entries) throws IOException {
        loseQuorum(true, entries);
        assertOthersAreReady();
        assertThat(hosts.isReady(survivor)).isFalse();

        receivers.forEach(this::restart);

        assertOthersAreReady();
    }

    @Test
    void receiverIsReadyAfterARestartWithoutTheDirectory() throws IOException {
        loseQuorum(true, 0);
        List<String> directory = voters(-1);
        assertThat(directory).contains(survivor);
        String third =
                others.stream().filter(directory::contains).reduce((a, b) -> b).orElseThrow();
        hosts.crash(survivor);
        hosts.crash(third);
        others = hosts.running();
        assertThat(others).containsAnyElementsOf(receivers);

        others.forEach(this::restart);

        assertOthersAreReady();
        assertThat(hosts.leader(-1)).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void emptyReplicasJoinTheRecoveredShard(boolean hasCommands) throws IOException {
        loseQuorum(hasCommands, 0);

        hosts.recover(survivor, backup);

        hosts.await(
                "the shard is repaired",
                () -> {
                    assertThat(others).as("%s", hosts).allMatch(hosts::isReady);
                    return isRepaired();
                });
        assertThat(hosts.join(hosts.leader(0).read(Payload.EMPTY)).asString())
                .isEqualTo(hasCommands ? "7" : "");
    }

    private boolean isRepaired() {
        return hosts.leader(0) != null && voters(0).size() == 3;
    }

    @Test
    void emptyReplicaWithARecordedFaultIsReplacedAtTheNextStart() throws IOException {
        loseQuorum(true, 0);
        hosts.invariants.failsRemovals = true;
        hosts.recover(survivor, backup);
        hosts.pass(5000);
        assertThat(isRepaired()).isFalse();
        hosts.invariants.failsRemovals = false;

        receivers.forEach(this::restart);

        hosts.await("the shard is repaired", this::isRepaired);
    }

    @Test
    void storeThatPrecedesAnEmptyReplicaIsKept() throws IOException {
        loseQuorum(true, 0);
        Path kept = Files.createFile(files.resolve(receivers.get(0)).resolve("s-0-of-2/data"));
        restart(receivers.get(0));

        hosts.recover(survivor, backup);

        hosts.await("the shard is repaired", this::isRepaired);
        assertThat(kept).exists();
    }

    @Test
    void learnerWithEntriesIsKeptUntilTheOperatorDropsIt() throws IOException {
        loseQuorum(true, 1);
        String learner =
                receivers.stream()
                        .filter(node -> replica(node).status().lastIndex() > 0)
                        .findFirst()
                        .orElseThrow();

        hosts.recover(survivor, backup);
        hosts.pass(10_000);
        restart(learner);
        hosts.pass(10_000);

        assertThat(replica(learner).status().fault().message()).contains("drop-group");
        assertOthersAreReady();
    }

    @Test
    void emptyReplicaOfAVoterCounts() {
        hosts.found(3).pass(3000);
        for (String node : nodes(1, 2)) {
            replica(node).close();
        }
        hosts.invariants.ignoresDeletions = true;
        nodes(1, 2).stream()
                .map(node -> hosts.host(node).removeThoughMember(hosts.groupName(0)))
                .toList()
                .forEach(hosts::join);
        nodes(1, 2).forEach(this::restart);
        hosts.pass(15_000);

        assertThat(hosts.all()).noneMatch(hosts::isReady);
    }

    private String notReady(String node) {
        return hosts.host(node).health().notReady().toString();
    }

    @Test
    void emptyReplicaOfAVoterCountsWithoutTheDirectory() throws IOException {
        hosts.found(3).pass(3000);
        hosts.drop("n1", 0);
        hosts.drop("n2", 0);
        hosts.heal();
        hosts.pass(10_000);
        hosts.drop("n1", -1);
        hosts.drop("n2", -1);
        hosts.heal();
        hosts.pass(15_000);

        assertThat(hosts.leader(1)).isNotNull();
        assertThat(hosts.all()).as("%s", hosts).noneMatch(hosts::isReady);
    }

    @Test
    void restartedReceiverFirstWaitsForTheDirectory() throws IOException {
        loseQuorum(true, 0);
        String node = receivers.get(0);
        hosts.isolate(List.of(node));
        restart(node);

        hosts.pass(hosts.options.electionTimeout().toMillis());
        assertThat(notReady(node)).contains("s-0-of-2");
        hosts.pass(10_000);
        assertThat(notReady(node)).doesNotContain("s-0-of-2");
    }

    @Test
    void hostWithOnlySpareReplicasNeedsTheDirectory() throws IOException {
        loseQuorum(true, 0);
        String node = receivers.get(0);
        hosts.drop(node, 1);
        hosts.isolate(List.of(node));
        hosts.start(node);
        hosts.pass(10_000);

        assertThat(notReady(node)).contains("s-directory").doesNotContain("s-0-of-2");
    }

    @Test
    void hostsThatStartBeforeTheDirectoryIsRecoveredJoinIt() throws IOException {
        hosts.found(3);
        backup = backUp(-1);
        nodes(2, 3).forEach(hosts::wipe);
        hosts.pass(5000);
        hosts.start("n4", nodes(1, 4));
        hosts.pass(5000);

        hosts.recover("n1", backup);

        hosts.await("n4 is ready", () -> hosts.isReady("n4"));
    }
}
