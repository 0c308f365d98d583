package dev.lockstep.raft.shards;

import static dev.lockstep.raft.shards.SimulatedHosts.nodes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.shards.ShardStatus.Reason;
import dev.lockstep.raft.spi.ReadLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks, among other things, that shards keep their data when they move. */
class ShardsTest {
    @Test
    void hostsStayReadyAndReceiveOneReplicaAtATime() {
        SimulatedHosts hosts = new SimulatedHosts(1, 12).found(3).add(4, 6);
        for (List<String> list : List.of(nodes(1, 6), nodes(4, 6))) {
            ShardPlan plan = hosts.join(hosts.shards("n1").setHosts(list));
            int copies = hosts.invariants.copies;
            CompletableFuture<ShardStatus> settled = hosts.shards("n1").awaitSettled();
            hosts.await(
                    "the moves end",
                    () -> {
                        for (String node : hosts.all()) {
                            assertThat(hosts.host(node).health().notReady()).isEmpty();
                            assertThat(learnersOn(hosts, node)).isLessThanOrEqualTo(1);
                        }
                        return settled.isDone();
                    });
            assertThat(hosts.invariants.copies - copies).isEqualTo(plan.copies()).isEqualTo(18);
        }
    }

    private static long learnersOn(SimulatedHosts hosts, String node) {
        return IntStream.range(0, hosts.count)
                .mapToObj(hosts::leader)
                .filter(Objects::nonNull)
                .map(leader -> Nodes.of(leader.members().membership().learners()))
                .filter(learners -> learners.contains(NodeId.of(node)))
                .count();
    }

    @Test
    void replacesAHostThatIsLostForGood() {
        SimulatedHosts hosts = new SimulatedHosts(2, 4).found(3).add(4, 4);
        hosts.wipe("n1");
        hosts.pass(5000);

        ShardStatus status = hosts.move("n4", nodes(2, 4));

        assertThat(status.shards()).allMatch(s -> s.voters().equals(Nodes.parse(nodes(2, 4))));
        hosts.await(
                "n1 is dropped",
                () -> hosts.shards("n4").status().directory().learners().isEmpty());
    }

    @Test
    void hostWithAnEmptyDiskWaitsUntilTheListIsSetAgain() {
        SimulatedHosts hosts = new SimulatedHosts(3, 4).found(6);
        String learner = hosts.shards("n1").status().directory().learners().get(0).value();
        List<Configuration> before = configurations(hosts);
        hosts.wipe(learner);
        hosts.start(learner);
        hosts.pass(20_000);

        assertThat(configurations(hosts)).isEqualTo(before);
        assertThat(hosts.isReady(learner)).isFalse();
        assertThat(hosts.alarms()).singleElement().asString().contains("DISK_LOST", learner);

        hosts.move(learner, nodes(1, 6));
        hosts.await("it is ready", () -> hosts.isReady(learner));
        assertThat(hosts.held(learner)).hasSize(2);
        assertThat(hosts.alarms()).isEmpty();
    }

    private static List<Configuration> configurations(SimulatedHosts hosts) {
        hosts.await(
                "no leader is being transferred",
                () -> IntStream.range(0, hosts.count).allMatch(i -> hosts.leader(i) != null));
        return IntStream.range(0, hosts.count).mapToObj(i -> hosts.leader(i).members()).toList();
    }

    @Test
    void moveToADeadHostSaysSoAndCanBeReversed() {
        SimulatedHosts hosts = new SimulatedHosts(4, 4).found(3).add(4, 4);
        hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.crash("n4");
        hosts.pass(15_000);

        // The directory needs no copy for its own move, which may have begun before the crash.
        boolean hasMoved =
                Nodes.of(hosts.leader(-1).members().membership().voters())
                        .contains(NodeId.of("n4"));
        assertThat(hosts.shards("n2").status().moves())
                .hasSize(hasMoved ? 4 : 5)
                .allMatch(
                        move -> move.reason() == Reason.HOST_DOWN && move.detail().contains("n4"));
        assertThat(hosts.join(hosts.shards("n2").setHosts(nodes(1, 3))).copies()).isZero();
        hosts.settle("n2");
    }

    @Test
    void invalidListsAndDryRunsChangeNothing() {
        SimulatedHosts hosts = new SimulatedHosts(5, 4).found(3).add(4, 4);
        Shards shards = hosts.shards("n1");

        assertThatThrownBy(() -> hosts.join(shards.setHosts(List.of("n1", "n2", "n9"))))
                .hasMessageContaining("n9 is unknown");
        assertThatThrownBy(() -> hosts.join(shards.setHosts(nodes(1, 2))))
                .hasMessageContaining("3 replicas");
        assertThatThrownBy(() -> shards.setHosts(List.of("n1", "n1", "n2")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> hosts.join(hosts.leader(-1).propose(Payload.of(1))))
                .hasMessageContaining("takes no commands");
        assertThatThrownBy(
                        () ->
                                hosts.join(
                                        hosts.join(hosts.leader(-1).openSession())
                                                .propose(Payload.of(1))))
                .hasMessageContaining("takes no commands");
        assertThat(hosts.join(shards.plan(nodes(1, 4))).copies()).isEqualTo(3);
        hosts.pass(3000);
        assertThat(shards.status().version()).isEqualTo(1);
        assertThat(hosts.held("n4")).isEmpty();
    }

    @Test
    void callsByKeyWaitForNoHeartbeat() {
        SimulatedHosts hosts = new SimulatedHosts(1, 2);
        hosts.options =
                hosts.options
                        .with()
                        .electionTimeout(Duration.ofSeconds(15))
                        .heartbeatInterval(Duration.ofSeconds(5))
                        .build();
        hosts.found(3);
        long value = 0;
        for (String node : nodes(1, 3)) {
            GroupClient shard = hosts.shards(node).forKey("a");
            var read =
                    shard.proposeStamped(Payload.of(++value))
                            .thenCompose(
                                    written ->
                                            shard.read(
                                                    Payload.EMPTY,
                                                    ReadLevel.sequential(written.index())));
            hosts.time.runFor(Duration.ofMillis(100).toNanos());

            assertThat(read).isCompleted();
            assertThat(Tally.parse(read.join())).contains(value);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "true, true"})
    void movesWaitForNoHeartbeat(boolean fromSnapshots, boolean compared) {
        SimulatedHosts hosts = new SimulatedHosts(1, 12);
        Duration heartbeat = Duration.ofSeconds(10);
        hosts.options = hosts.options.with().electionTimeout(heartbeat.multipliedBy(10)).build();
        hosts.set =
                node ->
                        Shards.builder("s", 12)
                                .machine(g -> compared ? Tally.hashed() : new Tally());
        hosts.found(3).add(4, 6);
        for (int shard = 0; shard < hosts.count; shard++) {
            hosts.join(hosts.shards("n1").shard(shard).propose(Payload.of(7)));
            for (String node : fromSnapshots ? nodes(1, 3) : List.<String>of()) {
                hosts.join(hosts.host(node).group(hosts.groupName(shard)).snapshot());
            }
        }
        hosts.pass(10 * heartbeat.toMillis());
        long startNanos = hosts.time.now();

        hosts.move("n1", nodes(1, 6));

        assertThat(hosts.invariants.copies).isGreaterThanOrEqualTo(18);
        assertThat(Duration.ofNanos(hosts.time.now() - startNanos))
                .isLessThan(heartbeat.dividedBy(10));
    }

    @Test
    void listWaitsForAHostThatIsAboutToConnect() {
        SimulatedHosts hosts = new SimulatedHosts(1, 4).found(3);
        CompletableFuture<ShardPlan> plan = hosts.shards("n1").setHosts(nodes(1, 4));
        hosts.pass(200);

        hosts.start("n4", nodes(1, 4));

        assertThat(hosts.join(plan).copies()).isEqualTo(3);
    }

    @Test
    void listThatWaitsFailsWhenItsHostCloses() {
        SimulatedHosts hosts = new SimulatedHosts(1, 1).found(3);
        CompletableFuture<ShardPlan> plan = hosts.shards("n1").setHosts(nodes(1, 4));
        hosts.pass(200);

        hosts.host("n1").managers(Controller.class).forEach(Controller::stop);

        assertThatThrownBy(() -> hosts.join(plan)).hasMessageContaining("closed");
    }

    @Test
    void changedCountIsRefused() {
        SimulatedHosts hosts = new SimulatedHosts(6, 4).found(3);
        hosts.set = node -> Shards.builder("s", 5).machine(group -> new Tally());
        hosts.crash("n3");
        assertThatThrownBy(() -> hosts.start("n3")).hasMessageContaining("has 4 shards");
        assertThat(hosts.host("n3").groups()).isEmpty();

        hosts.start("n4", nodes(1, 4));
        Shards empty = hosts.shards("n4");
        assertThatThrownBy(() -> hosts.join(empty.awaitReady())).hasMessageContaining("4 shards");
        assertThatThrownBy(() -> empty.forKey("a")).hasMessageContaining("4 shards");
        assertThat(hosts.isReady("n4")).isFalse();
        assertThatThrownBy(() -> hosts.join(hosts.shards("n1").setHosts(List.of("n1", "n2", "n4"))))
                .hasMessageContaining("configured for 5 shards");
    }

    @Test
    void startsOnOneHostOnlyWithTheDefaultReplicas() {
        SimulatedHosts explicit = new SimulatedHosts(7, 3);
        explicit.set = node -> Shards.builder("s", 3).replicas(3).machine(group -> new Tally());
        assertThatThrownBy(() -> explicit.found(1)).hasMessageContaining("3 replicas need");

        SimulatedHosts hosts = new SimulatedHosts(7, 3).found(1);
        hosts.join(hosts.shards("n1").forKey("a").propose(Payload.of(7)));
        hosts.add(2, 4).move("n1", nodes(2, 4));

        assertThat(hosts.join(hosts.shards("n4").forKey("a").read(Payload.EMPTY)).asString())
                .isEqualTo("7");
    }

    @Test
    void twoHostsCreateNothingUntilThereIsAThird() {
        SimulatedHosts hosts = new SimulatedHosts(21, 3);
        nodes(1, 2).forEach(node -> hosts.start(node, nodes(1, 2)));

        assertThatThrownBy(() -> hosts.join(hosts.shards("n1").awaitReady()))
                .hasMessageContaining("3 replicas need");

        nodes(1, 2).forEach(hosts::crash);
        assertThat(hosts.found(3).held("n3")).hasSize(3);
    }

    @Test
    void soleReplicaMoves() {
        SimulatedHosts hosts = new SimulatedHosts(8, 2);
        hosts.set = node -> Shards.builder("s", 2).replicas(1).machine(group -> new Tally());
        hosts.invariants.replicas = 1;
        hosts.found(1).add(2, 2);
        hosts.join(hosts.shards("n1").forKey("a").propose(Payload.of(7)));

        for (String node : List.of("n2", "n1")) {
            hosts.move(node, List.of(node));
            assertThat(hosts.join(hosts.shards(node).forKey("a").read(Payload.EMPTY)).asString())
                    .isEqualTo("7");
        }
    }

    @Test
    void shardsServeWithoutTheDirectoryAlsoAfterARestart() {
        SimulatedHosts hosts = new SimulatedHosts(9, 1).found(3).add(4, 5);
        hosts.move("n1", nodes(1, 5));
        hosts.all().forEach(hosts::crash);
        hosts.start("n2");
        hosts.start("n3");

        hosts.join(hosts.shards("n2").awaitReady());
        ShardClient client = hosts.join(ShardClient.connect(hosts.host("n2")::group, "s"));
        assertThat(hosts.join(client.forKey("a").propose(Payload.of(7))).asLong()).isEqualTo(1);
        assertThat(hosts.isReady("n2")).isTrue();
        assertThat(hosts.shards("n2").status().moves().get(0).reason())
                .isEqualTo(Reason.NO_DIRECTORY);
    }

    @Test
    void shardWhoseCopiesAreAllLostIsNotFoundedAgain() {
        SimulatedHosts hosts = new SimulatedHosts(10, 4);
        nodes(1, 12).forEach(node -> hosts.start(node, nodes(1, 12)));
        hosts.time.runUntil(() -> hosts.leader(3) != null, Long.MAX_VALUE / 2);
        List<String> founders =
                Nodes.of(hosts.leader(3).members().membership().voters()).stream()
                        .map(NodeId::value)
                        .toList();
        hosts.isolate(founders); // so that the directory never hears of the founding
        hosts.join(hosts.leader(3).propose(Payload.of(7)));
        founders.forEach(hosts::wipe);
        hosts.heal();
        hosts.await("the directory serves", () -> hosts.leader(-1) != null);
        hosts.pass(5000);
        String director = hosts.leader(-1).status().node().value();
        hosts.join(hosts.shards(director).setHosts(nodes(1, 12)));
        hosts.pass(30_000);

        assertThat(hosts.leader(3)).isNull();
        assertThat(hosts.shards(founders.get(0)).status().moves())
                .singleElement()
                .matches(move -> move.reason() == Reason.NOT_FOUNDED);
    }

    @Test
    void emptiedInitialHostsDoNotCreateTheSetAgain() {
        SimulatedHosts hosts = new SimulatedHosts(11, 2);
        hosts.set =
                node -> Shards.builder("s", 2).initialHosts(nodes(1, 3)).machine(g -> new Tally());
        nodes(1, 6).forEach(node -> hosts.start(node, nodes(1, 6)));
        hosts.settle("n4");
        hosts.move("n4", nodes(4, 6));
        hosts.invariants.ignoresDirectory = true;
        nodes(1, 3).forEach(hosts::wipe);
        hosts.isolate(nodes(1, 3));
        nodes(1, 3).forEach(hosts::start);
        hosts.pass(30_000);

        assertThat(nodes(1, 3)).allMatch(node -> hosts.held(node).isEmpty());
    }

    @Test
    void haltedReplicaIsDeletedOnlyAfterItsShardHasLeft() {
        SimulatedHosts hosts = new SimulatedHosts(12, 1);
        hosts.set = node -> Shards.builder("s", 1).machine(group -> new Tally(node.equals("n1")));
        hosts.found(3).add(4, 4);
        var unused = hosts.leader(0).propose(Payload.of(7));
        hosts.pass(20_000);
        assertThat(hosts.host("n1").group("s-0-of-1").status().role()).isEqualTo(Role.HALTED);

        hosts.move("n2", nodes(2, 4));

        hosts.await("n1 has deleted it", () -> hosts.held("n1").isEmpty());
    }

    @Test
    void filesAreDeletedAlsoAfterACrashAtEachStep(@TempDir Path root) {
        for (int delayMicros : new int[] {0, 300, 1000, 3000}) {
            Path stores = root.resolve("run" + delayMicros);
            List<Tally> machines = new ArrayList<>();
            SimulatedHosts hosts = new SimulatedHosts(13, 1);
            hosts.set =
                    node ->
                            Shards.builder("s", 1)
                                    .store(
                                            stores.resolve(node),
                                            directory -> {
                                                Files.writeString(directory.resolve("data"), "x");
                                                machines.add(new Tally());
                                                return machines.get(machines.size() - 1);
                                            });
            hosts.found(3).add(4, 4);
            hosts.join(hosts.shards("n2").setHosts(nodes(2, 4)));
            long limitNanos = TimeUnit.MINUTES.toNanos(1);
            assertThat(
                            hosts.time.runUntil(
                                    () -> machines.stream().anyMatch(m -> m.closed), limitNanos))
                    .isTrue();
            hosts.time.runFor(1000L * delayMicros);
            hosts.crash("n1");
            hosts.settle("n2");
            hosts.start("n1");

            hosts.await("n1 is empty", () -> stores.resolve("n1").toFile().list().length == 0);
            assertThat(hosts.held("n1")).isEmpty();
            assertThat(stores.resolve("n2/s-0-of-1/data")).exists();
        }
    }

    @Test
    void failingFactoryIsReportedAndRetried() {
        SimulatedHosts hosts = new SimulatedHosts(15, 1).found(3);
        AtomicBoolean broken = new AtomicBoolean(true);
        hosts.set = node -> Shards.builder("s", 1).machine(g -> broken.get() ? null : new Tally());
        hosts.add(4, 4).join(hosts.shards("n2").setHosts(nodes(2, 4)));
        hosts.pass(3000);
        assertThat(hosts.alarms()).anyMatch(alarm -> alarm.contains("could not be opened on n4"));

        broken.set(false);

        hosts.settle("n2");
        assertThat(hosts.alarms()).isEmpty();
    }

    @Test
    void idleShardsSendNothing() {
        SimulatedHosts hosts = new SimulatedHosts(16, 8);
        hosts.options = RaftOptions.defaults().with().sleepAfter(Duration.ofSeconds(2)).build();
        hosts.found(3).add(4, 6).move("n1", nodes(1, 6));
        hosts.pass(20_000);
        long applied = hosts.leader(-1).status().applied();
        Set<String> sent = new TreeSet<>();
        hosts.network.watch(envelope -> sent.add(envelope.message().getClass().getSimpleName()));

        hosts.pass(15_000);

        assertThat(sent).isSubsetOf("HostQuestion", "HostAnswer");
        assertThat(hosts.leader(-1).status().applied()).isEqualTo(applied);
    }

    @Test
    void autopilotAndBalancingLeaveShardsAlone() {
        SimulatedHosts hosts = new SimulatedHosts(17, 3);
        AutopilotOptions autopilot =
                AutopilotOptions.defaults()
                        .withStandbys("n3")
                        .withMinVoters(3)
                        .withDeadAfter(Duration.ofSeconds(5));
        hosts.hostSettings = builder -> builder.autopilot(autopilot).sharedMembership(true);
        hosts.found(4);
        List<Configuration> before = configurations(hosts);
        hosts.pass(3000);
        List<NodeId> voters = hosts.shards("n1").status().directory().voters();
        String lost = voters.get(0).value();
        hosts.crash(lost);
        hosts.pass(40_000);

        assertThat(configurations(hosts)).isEqualTo(before);
        assertThat(before).allMatch(each -> each.membership().voters().size() == 3);
        assertThat(Nodes.of(hosts.leader(-1).members().membership().voters())).isEqualTo(voters);
        assertThat(hosts.join(hosts.host(voters.get(1).value()).balanceLeaders()).moved())
                .isEmpty();
    }

    @Test
    void drainOutranksThePreferredLeader() {
        SimulatedHosts hosts = new SimulatedHosts(18, 6).found(3);
        hosts.pass(3000);
        hosts.join(hosts.host("n1").drain());
        hosts.pass(3000);
        List<Long> terms = terms(hosts);
        hosts.pass(20_000);
        assertThat(terms(hosts)).isEqualTo(terms);
        assertThat(hosts.host("n1").status().led()).isZero();

        hosts.host("n1").resume();

        hosts.await(
                "n1 leads again", () -> hosts.shards("n2").status().hosts().get(0).leaders() == 2);
    }

    private static List<Long> terms(SimulatedHosts hosts) {
        return IntStream.range(0, hosts.count)
                .mapToObj(i -> hosts.leader(i).status().term())
                .toList();
    }

    @Test
    void setsWhoseNamesOverlapStayApart() throws IOException {
        SimulatedHosts hosts = new SimulatedHosts(22, 1).found(1);
        Shards.Builder other = Shards.builder("s-0-of-1", 2).machine(group -> new Tally());
        hosts.join(other.start(hosts.host("n1")).awaitReady());
        hosts.crash("n1");
        hosts.start("n1");
        hosts.join(other.start(hosts.host("n1")).awaitReady());

        assertThat(hosts.held("n1")).contains("s-0-of-1", "s-0-of-1-0-of-2", "s-0-of-1-1-of-2");
        hosts.settle("n1");
    }

    @Test
    void listedWitnessesAreRefused() {
        SimulatedHosts hosts = new SimulatedHosts(19, 1);
        hosts.hostSettings = builder -> builder.witnesses("n3");

        assertThatThrownBy(() -> hosts.found(3)).hasMessageContaining("listed witnesses [n3]");
    }

    @Test
    void replicasFollowTheHostsZones() {
        SimulatedHosts hosts = new SimulatedHosts(20, 6);
        hosts.zones = node -> "z" + Integer.parseInt(node.substring(1)) % 3;

        ShardStatus status = hosts.found(3).add(4, 6).move("n1", nodes(1, 6));

        assertThat(status.hosts()).allMatch(host -> host.replicas() == 3);
        for (ShardStatus.Shard shard : status.shards()) {
            assertThat(shard.voters())
                    .map(n -> hosts.zones.apply(n.value()))
                    .doesNotHaveDuplicates();
        }
    }
}
