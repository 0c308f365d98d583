package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.PromotionWait;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.shards.ShardStatus.Move;
import dev.lockstep.raft.shards.ShardStatus.Reason;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The status and the findings name real trouble, and stay quiet about what resembles it. */
class StatusTest {
    private static final int STATE_BYTES = 4 << 20;

    private static class Bulky implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.EMPTY;
        }

        @Override
        public SnapshotSource snapshot() {
            byte[] bytes = new byte[STATE_BYTES];
            new Random(1).nextBytes(bytes);
            return out -> out.write(bytes);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            in.skipNBytes(STATE_BYTES);
        }
    }

    private static List<Move> moves(SimulatedHosts hosts, String node) {
        return hosts.shards(node).status().moves().stream().filter(m -> m.shard() >= 0).toList();
    }

    private static List<String> remedies(SimulatedHosts hosts, String node) {
        return hosts.host(node).findings().stream()
                .filter(HostFinding::isAlarm)
                .map(HostFinding::remedy)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"5, false", "5, true", "4, false"})
    void exactlyTheShardsWithoutAQuorumAreNamed(int size, boolean quiescent) {
        SimulatedHosts hosts = new SimulatedHosts(1, 6);
        if (quiescent) {
            hosts.options = RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        }
        hosts.found(size).pass(8000);
        List<ShardStatus.Shard> shards = hosts.shards("n1").status().shards();
        List<NodeId> down = Nodes.without(shards.get(0).voters(), List.of(shards.get(0).leader()));
        down.forEach(node -> hosts.crash(node.value()));
        hosts.pass(10_000);

        for (String node : hosts.running()) {
            assertThat(moves(hosts, node))
                    .allMatch(move -> move.reason() == Reason.NO_LEADER)
                    .map(Move::group)
                    .isEqualTo(
                            shards.stream()
                                    .filter(shard -> shard.voters().containsAll(down))
                                    .map(ShardStatus.Shard::group)
                                    .toList());
        }
        assertThat(hosts.alarms()).anyMatch(alarm -> alarm.contains("s-0-of-6"));
        hosts.heal();
        hosts.settle("n1");
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void shardThatTwoVotersDroppedHasNoLeader(boolean keepsLeader, boolean quiescent)
            throws IOException {
        SimulatedHosts hosts = new SimulatedHosts(8, 2);
        if (quiescent) {
            hosts.options = RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        }
        hosts.found(3).pass(8000);
        String leader = hosts.leader(0).status().node().value();
        String survivor =
                hosts.all().stream()
                        .filter(node -> node.equals(leader) == keepsLeader)
                        .findFirst()
                        .orElseThrow();
        for (String node : hosts.all()) {
            if (!node.equals(survivor)) {
                hosts.drop(node, 0);
            }
        }
        hosts.heal();
        hosts.pass(15_000);

        for (String node : hosts.all()) {
            assertThat(moves(hosts, node))
                    .as("%s", hosts)
                    .singleElement()
                    .matches(move -> move.shard() == 0 && move.reason() == Reason.NO_LEADER);
        }
    }

    @Test
    void differingLearnerStaysUnreadyWithoutALeader() {
        SimulatedHosts hosts = new SimulatedHosts(9, 1);
        hosts.set =
                node -> Shards.builder("s", 1).machine(group -> hashing(node.equals("n6") ? 2 : 1));
        hosts.found(5).add(6, 6);
        hosts.join(hosts.leader(0).propose(Payload.of(7)));
        List<String> voters =
                hosts.shards("n1").status().shards().get(0).voters().stream()
                        .map(NodeId::value)
                        .toList();
        hosts.join(hosts.shards("n1").setHosts(List.of(voters.get(0), voters.get(1), "n6")));
        hosts.pass(15_000);
        assertThat(hosts.isReady("n6")).isFalse();

        voters.forEach(hosts::crash);
        hosts.pass(10_000);

        assertThat(hosts.host("n6").health().notReady().toString()).contains("s-0-of-1");
    }

    @Test
    void learnerThatReplacesALostVoterStaysUnreadyWithoutALeader() throws IOException {
        SimulatedHosts hosts = new SimulatedHosts(10, 1);
        hosts.options =
                RaftOptions.defaults().with().keptLogBytes(0).snapshotChunkBytes(64 << 10).build();
        hosts.set = node -> Shards.builder("s", 1).machine(group -> new Bulky());
        hosts.found(3);
        for (int round = 0; round < 2; round++) {
            hosts.join(hosts.leader(0).propose(Payload.of(7)));
            hosts.pass(1000);
            nodes(1, 3).forEach(node -> hosts.join(hosts.host(node).group("s-0-of-1").snapshot()));
        }
        hosts.network.setBandwidth(STATE_BYTES / 16);
        hosts.drop("n3", 0);
        hosts.start("n3");
        hosts.await(
                "n3 is a learner",
                () -> !hosts.shards("n1").status().shards().get(0).learners().isEmpty());

        hosts.crash("n2");
        hosts.crash("n3");
        hosts.pass(5000);
        hosts.start("n3");
        hosts.pass(15_000);

        assertThat(hosts.host("n3").health().notReady().toString()).contains("s-0-of-1");
    }

    @Test
    void electionsOfARollingRestartBlockNoShard() {
        SimulatedHosts hosts = new SimulatedHosts(2, 4).found(4);
        hosts.pass(3000);
        for (String node : nodes(2, 4)) {
            hosts.crash(node);
            for (int step = 0; step < 200; step++) {
                if (step == 100) {
                    hosts.start(node);
                }
                hosts.pass(50);
                assertThat(moves(hosts, "n1")).isEmpty();
            }
        }
    }

    @Test
    void wipedHostThatRestartsDoesNotLookRecovered() {
        SimulatedHosts hosts = new SimulatedHosts(3, 2).found(3);
        hosts.wipe("n3");
        hosts.heal();
        hosts.pass(10_000);
        hosts.crash("n3");
        hosts.heal();
        hosts.pass(10_000);

        assertThat(moves(hosts, "n1")).map(Move::reason).containsOnly(Reason.DISK_LOST);
        assertThat(remedies(hosts, "n3"))
                .anyMatch(text -> text.contains("shards hosts"))
                .noneMatch(text -> text.contains("lockstep members"));
    }

    @Test
    void remediesNameTheCommandsThatWorkForTheHostsGroups() {
        SimulatedHosts hosts = new SimulatedHosts(4, 1);
        hosts.zones = node -> "z";
        hosts.found(3).crash("n3");
        hosts.pass(10_000);
        assertThat(remedies(hosts, "n1"))
                .noneMatch(text -> text.contains("lockstep members"))
                .filteredOn(text -> text.contains("shards hosts"))
                .hasSize(2);

        hosts.host("n1").open("other", Nodes.parse(nodes(1, 3)), new Tally());
        assertThat(remedies(hosts, "n1"))
                .anyMatch(
                        text -> text.contains("members replace") && text.contains("shards hosts"));
    }

    @Test
    void remedyForAnotherGroupsEvenVotersDoesNotMentionShards() {
        SimulatedHosts hosts = new SimulatedHosts(4, 1).found(3);
        for (String node : nodes(1, 2)) {
            hosts.host(node).open("other", Nodes.parse(nodes(1, 2)), new Tally());
        }
        hosts.pass(10_000);

        assertThat(remedies(hosts, "n1"))
                .contains(
                        "Add a third voter or a witness with 'lockstep members add NODE --group GROUP'.");
    }

    @Test
    void directoryPassesFourVotersWithoutAWarning() {
        SimulatedHosts hosts = new SimulatedHosts(5, 1).found(3).add(4, 5);
        // A write stalls on n5, so that it gets no vote before it crashes.
        hosts.disk("n5").faults().hang(Duration.ofSeconds(20).toNanos());
        hosts.join(hosts.shards("n1").setHosts(nodes(1, 3)));
        hosts.pass(2000);
        hosts.join(hosts.shards("n1").setHosts(nodes(1, 5)));
        hosts.crash("n5");
        hosts.pass(10_000);
        assertThat(hosts.shards("n1").status().directory().voters()).hasSize(4);
        assertThat(hosts.host("n1").findings())
                .noneMatch(each -> each.message().contains("4 voters"));
    }

    /** Returns hosts on which a copy of the only shard to n4 takes 16 seconds. */
    private static SimulatedHosts hostsWithSlowCopy() {
        SimulatedHosts hosts = new SimulatedHosts(6, 1);
        hosts.options =
                RaftOptions.defaults().with().keptLogBytes(0).snapshotChunkBytes(64 << 10).build();
        hosts.set = node -> Shards.builder("s", 1).machine(group -> new Bulky());
        hosts.found(3).add(4, 4);
        for (int round = 0; round < 2; round++) {
            hosts.join(hosts.leader(0).propose(Payload.of(7)));
            hosts.pass(1000);
            nodes(1, 3).forEach(node -> hosts.join(hosts.host(node).group("s-0-of-1").snapshot()));
        }
        hosts.network.setBandwidth(STATE_BYTES / 16);
        return hosts;
    }

    @Test
    void progressOfACopyIsAdvertisedOncePerElectionTimeout() {
        SimulatedHosts hosts = hostsWithSlowCopy();
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        Shards set = hosts.shards("n2");
        hosts.await("the copy has begun", () -> !set.copies().isEmpty());

        int timeouts = 5;
        Set<Long> advertised = new HashSet<>();
        for (int step = 0; step < 20 * timeouts; step++) {
            hosts.pass(hosts.options.electionTimeout().toMillis() / 20);
            set.copies().forEach(copy -> advertised.add(copy.transferredBytes()));
        }

        assertThat(advertised).hasSizeBetween(2, timeouts + 1);
    }

    @Test
    void copyIsBlockedOnlyWhileItDoesNotFitAndShowsItsBytes() {
        SimulatedHosts hosts = hostsWithSlowCopy();
        hosts.disk("n4").setCapacity(hosts.disk("n4").usedBytes() + STATE_BYTES / 4);
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(15_000);
        for (int second = 0; second < 15; second++) {
            hosts.pass(1000);
            assertThat(moves(hosts, "n2"))
                    .singleElement()
                    .matches(
                            move ->
                                    move.reason() == Reason.REFUSED
                                            && move.detail().contains("n4 cannot store"));
        }

        hosts.disk("n4").setCapacity(Long.MAX_VALUE);
        Shards set = hosts.shards("n2");
        hosts.await(
                "most has arrived",
                () ->
                        set.copies().stream()
                                .anyMatch(copy -> copy.transferredBytes() > STATE_BYTES * 0.7));
        assertThat(set.copies().get(0).totalBytes())
                .isBetween((long) STATE_BYTES, 2L * STATE_BYTES);
        Move move = moves(hosts, "n2").get(0);
        assertThat(move.reason()).isEqualTo(Reason.COPYING);
        assertThat(move.detail()).containsPattern("n4 has [0-9,]+ of 4,[0-9,]+ bytes");
        hosts.settle("n2");
        hosts.pass(2000);
        assertThat(set.copies()).isEmpty();
    }

    @Test
    void differingReplicasBlockTheMoveAndTheFormerListUndoesIt() {
        SimulatedHosts hosts = new SimulatedHosts(7, 1);
        hosts.set =
                node ->
                        Shards.builder("s", 1)
                                .machine(group -> hashing(nodes(1, 3).contains(node) ? 1 : 2));
        hosts.found(3).add(4, 6);
        hosts.join(hosts.leader(0).propose(Payload.of(7)));
        hosts.join(hosts.shards("n1").setHosts(nodes(4, 6)));
        hosts.pass(20_000);

        assertThat(moves(hosts, "n1")).map(Move::reason).containsExactly(Reason.REFUSED);
        assertThat(moves(hosts, "n1").get(0).from()).hasSize(3);
        hosts.move("n1", nodes(1, 3));
        hosts.await(
                "the new hosts are empty",
                () -> nodes(4, 6).stream().allMatch(node -> hosts.held(node).isEmpty()));
    }

    @Test
    void moveWaitsForAComparisonBeyondTheProposalTimeout() {
        SimulatedHosts hosts = new SimulatedHosts(7, 1);
        hosts.time.allowSleep();
        StateMachine slow =
                new Bulky() {
                    @Override
                    public OptionalLong stateHash() {
                        hosts.time.sleep(Duration.ofSeconds(30).toNanos());
                        return OptionalLong.of(1);
                    }
                };
        hosts.set =
                node ->
                        Shards.builder("s", 1)
                                .machine(group -> node.equals("n4") ? slow : hashing(1));
        hosts.found(3).add(4, 4);
        hosts.join(hosts.leader(0).propose(Payload.of(7)));

        hosts.join(hosts.shards("n1").setHosts(nodes(2, 4)));
        hosts.pass(20_000);

        assertThat(hosts.leader(0).promotionWaits())
                .containsEntry(NodeId.of("n4"), PromotionWait.COMPARING);
    }

    private static StateMachine hashing(long hash) {
        return new Bulky() {
            @Override
            public OptionalLong stateHash() {
                return OptionalLong.of(hash);
            }
        };
    }

    @Test
    void attributeOfTheFormerReleaseIsAPrefix() {
        UUID id = new UUID(0, 1);
        var now =
                new Advertisement(
                        4,
                        3,
                        id,
                        true,
                        null,
                        2,
                        id,
                        List.of(1, 2),
                        true,
                        List.of(2),
                        5,
                        9,
                        List.of(3));
        String former = "4 3 %1$s 1 - 2 %1$s 1,2".formatted(id);

        assertThat(now.encode()).isEqualTo(former + " 1 2 5 9 3");
        assertThat(Advertisement.decode(now.encode())).isEqualTo(now);
        assertThat(Advertisement.decode(former).encode()).isEqualTo(former + " 0");
    }
}
