package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.shards.ShardStatus.Move;
import dev.lockstep.raft.shards.ShardStatus.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A move that cannot continue says why, holds up no other, and continues after the repair. */
class BlockedMovesTest {
    private static List<Move> shardMoves(SimulatedHosts hosts, String node) {
        return hosts.shards(node).status().moves().stream().filter(m -> m.shard() >= 0).toList();
    }

    private static void assertBlockedBy(String node, List<Move> moves) {
        assertThat(moves)
                .singleElement()
                .satisfies(move -> assertThat(move.reason()).isEqualTo(Reason.REFUSED))
                .satisfies(move -> assertThat(move.detail()).contains(node));
    }

    @Test
    void replicaThatHaltsOnItsNewHostBlocksOnlyItsShard() {
        SimulatedHosts hosts = new SimulatedHosts(1, 3);
        AtomicBoolean broken = new AtomicBoolean(true);
        hosts.set =
                node ->
                        Shards.builder("s", 3)
                                .machine(
                                        group ->
                                                new Tally(
                                                        broken.get()
                                                                && node.equals("n4")
                                                                && group.equals("s-1-of-3")));
        hosts.found(3).add(4, 4);
        hosts.join(hosts.leader(1).propose(Payload.of(7)));
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(20_000);

        assertBlockedBy("n4", shardMoves(hosts, "n2"));
        assertThat(hosts.held("n1")).containsExactly("s-1-of-3");

        broken.set(false);
        hosts.crash("n4");
        hosts.heal();
        hosts.settle("n2");
    }

    @Test
    void setWithAHaltedVoterIsNotSettled() {
        SimulatedHosts hosts = new SimulatedHosts(1, 1);
        hosts.set = node -> Shards.builder("s", 1).machine(group -> new Tally(node.equals("n3")));
        hosts.found(3);
        var unused = hosts.leader(0).propose(Payload.of(7));
        hosts.pass(20_000);

        assertBlockedBy("n3", shardMoves(hosts, "n2"));
    }

    @Test
    void lostDiskShowsInEachOfItsShardsAndInThePlan() {
        SimulatedHosts hosts = new SimulatedHosts(1, 3).found(3);
        hosts.wipe("n3");
        hosts.heal();
        hosts.pass(20_000);

        ShardStatus status = hosts.shards("n1").status();
        assertThat(status.moves()).hasSize(4);
        assertThat(status.hosts()).map(ShardStatus.Host::replicas).containsExactly(3, 3, 0);
        for (String node : List.of("n1", "n3")) {
            assertThat(hosts.shards(node).status().moves())
                    .map(ShardStatus.Move::reason)
                    .containsOnly(ShardStatus.Reason.DISK_LOST);
        }
        assertThat(hosts.join(hosts.shards("n1").setHosts(nodes(1, 3))).copies()).isEqualTo(3);
        hosts.settle("n1");
    }

    @Test
    void failingFactoryBlocksItsMove() {
        SimulatedHosts hosts = new SimulatedHosts(2, 1).found(3);
        hosts.set = node -> Shards.builder("s", 1).machine(group -> null);
        hosts.add(4, 4).join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(10_000);

        assertBlockedBy("n4", shardMoves(hosts, "n2"));
    }

    @Test
    void fullTargetDiskBlocksItsMove() {
        SimulatedHosts hosts = new SimulatedHosts(3, 1).found(3).add(4, 4);
        for (int i = 0; i < 3000; i++) {
            var unused = hosts.leader(0).propose(Payload.of(i));
        }
        hosts.pass(1000);
        hosts.disk("n4").setCapacity(hosts.disk("n4").usedBytes());
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(20_000);

        assertBlockedBy("n4", shardMoves(hosts, "n2"));
        assertThat(hosts.held("n1")).hasSize(1);

        hosts.disk("n4").setCapacity(Long.MAX_VALUE);
        hosts.settle("n2");
    }

    @Test
    void leaderWhoseHostDoesNotFollowTheDirectoryIsNamed() {
        SimulatedHosts hosts = new SimulatedHosts(4, 1).found(3).add(4, 4);
        hosts.pass(3000);
        String leader = hosts.leader(0).status().node().value();
        hosts.host(leader).group("s-directory").close();
        hosts.pass(5000);
        hosts.join(hosts.shards("n4").setHosts(nodes(1, 4)));
        hosts.pass(5000);

        assertThat(shardMoves(hosts, "n4"))
                .singleElement()
                .matches(move -> move.reason().isBlocked() && move.detail().contains(leader));
    }

    @Test
    void hostThatStopsRunningTheSetKeepsItsShardsForItsReturn() {
        SimulatedHosts hosts = new SimulatedHosts(5, 2).found(3).add(4, 4);
        hosts.crash("n3");
        hosts.startHost("n3");
        hosts.pass(5000);
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(15_000);
        assertThat(shardMoves(hosts, "n2"))
                .hasSize(2)
                .allMatch(m -> m.reason() == Reason.HOST_DOWN);

        hosts.startSet("n3");

        hosts.settle("n2");
    }

    @Test
    void damagedShardsAreCopiedFirstAndABlockedOneGivesWay() {
        SimulatedHosts hosts = new SimulatedHosts(11, 8).found(5);
        List<String> damaged = List.copyOf(hosts.held("n5"));
        Set<String> order = new LinkedHashSet<>();
        List<String> overtaken = new ArrayList<>();
        hosts.set =
                node ->
                        Shards.builder("s", 8)
                                .machine(
                                        group -> {
                                            if (order.add(group) && !damaged.contains(group)) {
                                                shardMoves(hosts, node).stream()
                                                        .filter(
                                                                move ->
                                                                        move.from()
                                                                                .contains(
                                                                                        NodeId.of(
                                                                                                "n5")))
                                                        .map(Move::group)
                                                        .filter(name -> !order.contains(name))
                                                        .forEach(overtaken::add);
                                            }
                                            return group.equals(damaged.get(0))
                                                    ? null
                                                    : new Tally();
                                        });
        hosts.add(6, 6).crash("n5");
        hosts.pass(6000);
        hosts.join(hosts.shards("n1").setHosts(List.of("n1", "n2", "n6")));

        hosts.await("only the blocked shard is left", () -> shardMoves(hosts, "n1").size() == 1);
        assertThat(order).hasSize(8);
        assertThat(overtaken).isEmpty();
    }

    @Test
    void slowCopyIsNotOvertaken() {
        SimulatedHosts hosts = new SimulatedHosts(6, 2).found(3).add(4, 4);
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.time.runUntil(
                () -> !hosts.leader(0).members().membership().learners().isEmpty(),
                TimeUnit.MINUTES.toNanos(1));
        hosts.disk("n4").faults().hang(TimeUnit.SECONDS.toNanos(20));
        hosts.pass(19_000);
        assertThat(hosts.held("n4")).containsExactly("s-0-of-2");

        hosts.settle("n2");
    }

    @Test
    void shardWithoutAQuorumGivesWayToTheNext() {
        SimulatedHosts hosts = new SimulatedHosts(7, 2);
        hosts.set = node -> Shards.builder("s", 2).machine(g -> new Tally(g.equals("s-0-of-2")));
        hosts.found(3).add(4, 4);
        var unused = hosts.leader(0).propose(Payload.of(7));
        hosts.pass(10_000);
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(20_000);

        assertThat(shardMoves(hosts, "n2"))
                .singleElement()
                .matches(move -> move.shard() == 0 && move.reason() == Reason.NO_LEADER);
        assertThat(hosts.held("n1")).containsExactly("s-0-of-2");
    }

    @Test
    void hostThatWasDownDeletesTheShardsThatHaveLeftIt() {
        SimulatedHosts hosts = new SimulatedHosts(8, 2);
        hosts.options = RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        hosts.found(3).add(4, 6).crash("n1");
        hosts.pass(5000);
        hosts.move("n4", nodes(4, 6));
        nodes(2, 3).forEach(hosts::crash);
        hosts.pass(5000);

        hosts.start("n1");

        hosts.await("n1 is empty", () -> hosts.held("n1").isEmpty());
    }

    @Test
    void shardStaysInAllZonesWhileItMoves() {
        SimulatedHosts hosts = new SimulatedHosts(9, 3);
        hosts.zones = node -> "z" + Integer.parseInt(node.substring(1)) % 3;
        hosts.found(3).add(4, 6).join(hosts.shards("n1").setHosts(nodes(4, 6)));
        CompletableFuture<ShardStatus> settled = hosts.shards("n1").awaitSettled();

        hosts.await(
                "the moves end",
                () -> {
                    for (ShardStatus.Shard shard : hosts.shards("n1").status().shards()) {
                        assertThat(shard.voters())
                                .map(NodeId::value)
                                .map(hosts.zones)
                                .doesNotHaveDuplicates();
                    }
                    return settled.isDone();
                });
    }

    @Test
    void setFromOneHostDoesNotShrinkAfterARestoreOntoThree(@TempDir Path files) throws IOException {
        SimulatedHosts hosts = new SimulatedHosts(10, 1).found(1).add(2, 3);
        List<SimulatedBackup> backups = new ArrayList<>();
        for (int shard = -1; shard < hosts.count; shard++) {
            Path file = files.resolve(hosts.groupName(shard));
            backups.add(SimulatedBackup.save(hosts.join(hosts.leader(shard).backup()), file));
        }
        hosts.restore(backups, nodes(1, 3));
        hosts.heal();
        hosts.await("all are ready", () -> hosts.all().stream().allMatch(hosts::isReady));
        hosts.pass(3000);

        assertThatThrownBy(() -> hosts.move("n1", nodes(1, 1))).hasMessageContaining("3 replicas");
        hosts.move("n1", nodes(1, 3));
    }
}
