package dev.lockstep.raft.testkit.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A service creates groups while it runs, on hosts that came later, and from existing data. */
@Tag("simulation")
class RunTimeGroupsTest {
    private final RaftCluster cluster = RaftCluster.simulated(3, 1);

    private static final class Counter implements StateMachine {
        long count;
        int restores;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long copy = count;
            return out -> out.writeLong(copy);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            restores++;
            count = in.readLong();
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static List<NodeId> ids(String... nodes) {
        return Stream.of(nodes).map(NodeId::of).toList();
    }

    private void found(long imported) {
        for (String node : cluster.nodes()) {
            Counter counter = new Counter();
            counter.count = imported;
            cluster.host(node).open("first", counter);
        }
        cluster.host("n1").group("first").propose(Payload.EMPTY).join();
        cluster.nodes().forEach(node -> cluster.host(node).group("first").awaitReady().join());
    }

    private RaftGroup join(Counter counter) {
        String node = cluster.add();
        RaftGroup group = cluster.host(node).join("first", counter);
        group.awaitVoter(NodeId.of(node)).join();
        return group;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void hostThatHasJoinedCanBeAnInitialVoter(boolean isDownAtFirst) {
        found(0);
        join(new Counter());
        if (isDownAtFirst) {
            cluster.kill("n4");
            cluster.kill("n1");
            cluster.start("n1"); // it has yet to open the group in which n4 is a member
        }

        cluster.host("n1").open("second", ids("n1", "n2", "n4"), new Counter());
        cluster.host("n2").open("second", ids("n1", "n2", "n4"), new Counter());
        if (isDownAtFirst) {
            cluster.start("n4");
        }
        RaftGroup second = cluster.host("n4").open("second", ids("n1", "n2", "n4"), new Counter());

        assertThat(second.propose(Payload.EMPTY).join()).isEqualTo(Payload.of(1));
    }

    @Test
    void newGroupStartsBesideAStoredOneThatIsNotOpenWhileAPeerIsDown() {
        try (RaftCluster four = RaftCluster.simulated(4, 1)) {
            List<String> nodes = List.of("n1", "n2", "n3");
            nodes.forEach(
                    node -> four.host(node).open("old", ids("n1", "n2", "n3"), new Counter()));
            four.host("n1").group("old").propose(Payload.EMPTY).join();
            four.kill("n4");
            nodes.forEach(four::stop);
            nodes.forEach(four::start);

            nodes.forEach(
                    node -> four.host(node).open("new", ids("n1", "n2", "n3"), new Counter()));

            assertThat(four.host("n1").group("new").propose(Payload.EMPTY).join().asLong()).isOne();
        }
    }

    @Test
    void initialVoterThatIsKnownNowhereFailsAtOnce() {
        found(0);

        assertThatThrownBy(() -> cluster.host("n1").open("g", ids("n1", "n2", "n9"), new Counter()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageEndingWith("[n9]");
    }

    @Test
    void survivorsStayReadyWhileANewGroupWaitsForAHostAndWhileItElects() {
        found(0);
        cluster.kill("n3");
        cluster.pass(Duration.ofSeconds(10));
        List<RaftHost> survivors = List.of(cluster.host("n1"), cluster.host("n2"));

        survivors.forEach(host -> host.open("second", new Counter()));
        assertReadyFor(survivors, 5_000);
        assertThat(cluster.host("n1").findings())
                .filteredOn(finding -> "FOUNDING_WAITS".equals(finding.code()))
                .map(HostFinding::severity)
                .containsExactly(HostFinding.Severity.WARNING);
        cluster.start("n3");
        cluster.host("n3").open("second", new Counter());
        assertReadyFor(survivors, 6_000);

        // From then on the group counts.
        survivors.get(0).group("second").awaitReady().join();
        cluster.host("n2").group("second").close();
        cluster.kill("n3");
        cluster.pass(Duration.ofSeconds(10));
        assertThat(survivors.get(0).health().notReady()).anyMatch(why -> why.contains("second"));
    }

    @Test
    void storedGroupCountsFromTheMomentThatItIsOpened() {
        found(0);
        cluster.nodes().forEach(node -> cluster.host(node).open("second", new Counter()));
        cluster.host("n3").group("second").awaitReady().join();
        cluster.stop("n3");
        cluster.start("n3");
        cluster.host("n3").open("first", new Counter()).awaitReady().join();

        cluster.host("n3").open("second", new Counter());

        assertThat(cluster.host("n3").health().notReady()).anyMatch(why -> why.contains("second"));
    }

    private void assertReadyFor(List<RaftHost> hosts, int millis) {
        for (int passed = 0; passed < millis; passed += 5) {
            assertThat(hosts).flatMap(host -> host.health().notReady()).isEmpty();
            cluster.pass(Duration.ofMillis(5));
        }
    }

    @Test
    void firstStartWithoutAnInitialVoterIsNotReady() {
        cluster.host("n1").open("first", new Counter());
        cluster.host("n1").open("second", new Counter());

        cluster.pass(Duration.ofSeconds(10));

        assertThat(cluster.host("n1").health().isReady()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"n1 n2 n3, false", "n1 n3, true"})
    void votersThatBothLackTheOthersAddressAreReported(String listedByThird, boolean isReported) {
        SimulatedHosts hosts = new SimulatedHosts();
        SimulatedHosts.NODES.forEach(node -> hosts.start(node, new Counter(), builder -> {}));
        hosts.await(hosts.on("n1").propose(Payload.EMPTY));

        hosts.start("n2", new Counter(), builder -> builder.peers("n1=n1:1", "n2=n2:1"));
        hosts.start(
                "n3",
                new Counter(),
                builder ->
                        builder.peers(listedByThird.replaceAll("(n.) ?", "$1=$1:1,").split(",")));
        hosts.pass(5_000);

        for (String node : SimulatedHosts.NODES) {
            assertThat(hosts.host(node).findings())
                    .filteredOn(finding -> finding.message().contains("no address"))
                    .hasSize(isReported && !node.equals("n1") ? 1 : 0);
        }
    }

    @Test
    void newMemberReceivesImportedDataWithTheSnapshot() {
        found(1_000);
        cluster.nodes().forEach(node -> cluster.host(node).group("first").snapshot().join());

        RaftGroup joined = join(new Counter());

        assertThat(joined.read(Payload.EMPTY).join()).isEqualTo(Payload.of(1_001));
    }

    @Test
    void snapshotThatIsRequestedBeforeTheFirstEntryFollowsIt() {
        for (String node : cluster.nodes()) {
            Counter counter = new Counter();
            counter.count = 1_000;
            assertThat(cluster.host(node).open("first", counter).snapshot().join()).isZero();
        }
        cluster.pass(Duration.ofSeconds(5));

        assertThat(join(new Counter()).read(Payload.EMPTY).join()).isEqualTo(Payload.of(1_000));
    }

    @Test
    void newMemberOfAGroupWithoutASnapshotReplaysTheLog() {
        found(0);
        Counter counter = new Counter();

        assertThat(join(counter).read(Payload.EMPTY).join()).isEqualTo(Payload.of(1));
        assertThat(counter.restores).isZero();
    }
}
