package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** All hosts call the plain {@code open}, with the settings {@code founders} and {@code join}. */
@Tag("slow")
@Timeout(120)
class ConfiguredFoundersTest {
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(200);
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().electionTimeout(ELECTION_TIMEOUT).build();
    private static final AutopilotOptions AUTOPILOT =
            AutopilotOptions.defaults().withStableAfter(ELECTION_TIMEOUT);

    private final MemoryNetwork network = new MemoryNetwork();
    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    private final Map<Integer, RaftHost> hosts = new TreeMap<>();
    private String[] founders = {"n1", "n2", "n3"};
    private UnaryOperator<RaftHost.Builder> settings = builder -> builder;

    @AfterEach
    void stopAll() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clusterGrowsAndOpensALaterGroupOnAllHosts(boolean shared) throws IOException {
        settings = builder -> builder.sharedMembership(shared);
        bootstrap(3);
        open(4, 5);
        open(5, 5);
        awaitVoters(sum(1), 5);
        assertThat(read(5)).isEqualTo(7);

        hosts.values().forEach(host -> host.open("later", new SumMachine()));
        awaitVoters(hosts.get(1).group("later"), 5);
    }

    @Test
    void newHostJoinsAlthoughItIsNamedAsAFounder() throws IOException {
        bootstrap(3);
        founders = new String[] {"n1", "n2", "n3", "n4", "n5"};
        open(4, 5);
        open(5, 5);
        awaitVoters(sum(1), 5);
        assertThat(read(4)).isEqualTo(7);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void removedMemberStaysOutUntilItIsEmptied(int node) throws IOException {
        bootstrap(3);
        open(4, 4);
        awaitVoters(sum(1), 4);
        assertThat(read(node)).isEqualTo(7);
        hosts.remove(node).close();
        sum(1).awaitLeader().join();
        await().ignoreExceptions()
                .until(
                        () ->
                                sum(1).changeMembers(
                                                        MembershipChange.builder()
                                                                .remove("n" + node)
                                                                .build())
                                                .join()
                                        != null);

        open(node, 4);
        await().until(sum(node)::isRemoved);
        assertStays(() -> !isMember(node));

        wipe(node);
        open(node, 4);
        awaitVoters(sum(1), 4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptiedSoleFounderWaitsForTheGroupAndIsReadmitted(boolean shared) throws IOException {
        founders = new String[] {"n1"};
        settings = builder -> builder.autopilot(AUTOPILOT).sharedMembership(shared);
        bootstrap(1);
        open(2, 3);
        open(3, 3);
        awaitVoters(sum(2), 3);
        awaitVoters(sum(3), 3);
        UUID history = sum(1).history().orElseThrow();
        hosts.remove(2).close();
        hosts.remove(3).close();

        wipe(1);
        open(1, 3);
        assertStays(() -> sum(1).history().isEmpty());
        open(2, 3);
        open(3, 3);
        sum(1).awaitReady().join();
        awaitVoters(sum(1), 3);
        assertThat(sum(1).history()).contains(history);
        assertThat(read(1)).isEqualTo(7);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "gone"})
    void hostsThatAreNoFoundersNeverBootstrap(String name) throws IOException {
        founders = name.isEmpty() ? new String[0] : new String[] {name};
        open(1, 2);
        open(2, 2);
        assertStays(() -> sum(1).history().isEmpty() && sum(2).history().isEmpty());
    }

    @Test
    void hostJoinsWithoutFounders() throws IOException {
        bootstrap(3);
        founders = new String[0];
        open(4, 4);
        awaitVoters(sum(1), 4);
    }

    @Test
    void hostWaitsToBeAddedWithoutJoinOrWithExplicitFounders() throws IOException {
        bootstrap(3);
        start(4, 5).open("sum", List.of(NodeId.of("n1")), new SumMachine());
        settings = builder -> builder.join(false);
        open(5, 5);
        await().until(() -> sum(4).history().isPresent() && sum(5).history().isPresent());
        assertStays(() -> !isMember(4) && !isMember(5));
    }

    @Test
    void standbyStaysALearner() throws IOException {
        settings = builder -> builder.autopilot(AUTOPILOT.withStandbys("n4"));
        bootstrap(3);
        open(4, 4);
        await().until(() -> isMember(4));
        assertStays(() -> sum(1).members().membership().voters().size() == 3);
    }

    @Test
    void clusterWithAWitnessGrows() throws IOException {
        settings = builder -> builder.witnesses("n3");
        start(3, 3);
        open(1, 3);
        open(2, 3);
        open(4, 4);
        awaitVoters(sum(1), 4);
        assertThat(sum(1).members().membership().on(NodeId.of("n3")).isWitness()).isTrue();
    }

    private void bootstrap(int count) throws IOException {
        for (int node = 1; node <= count; node++) {
            open(node, count);
        }
        sum(1).renewingSession().propose(Payload.of(7)).join();
    }

    private static void awaitVoters(RaftGroup group, int count) {
        for (int node = 1; node <= count; node++) {
            assertThat(group.awaitVoter(NodeId.of("n" + node)))
                    .succeedsWithin(Duration.ofSeconds(20));
        }
    }

    private static void assertStays(Callable<Boolean> condition) {
        Duration period = ELECTION_TIMEOUT.multipliedBy(6);
        await().during(period).atMost(period.multipliedBy(5)).until(condition);
    }

    private boolean isMember(int node) {
        return sum(1).members().membership().on(NodeId.of("n" + node)) != null;
    }

    private long read(int node) {
        return sum(node).read(Payload.EMPTY).join().asLong();
    }

    private RaftGroup sum(int node) {
        return hosts.get(node).group("sum");
    }

    private void wipe(int node) throws IOException {
        hosts.remove(node).close();
        disks.remove(node);
    }

    private void open(int node, int peers) throws IOException {
        start(node, peers).open("sum", new SumMachine());
    }

    private RaftHost start(int node, int peers) throws IOException {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node("n" + node)
                        .peers(
                                IntStream.rangeClosed(1, peers)
                                        .mapToObj(i -> "n" + i + "=h:" + i)
                                        .toArray(String[]::new))
                        .founders(founders)
                        .join(true)
                        .storage(disks.computeIfAbsent(node, n -> new MemoryStorage()))
                        .transport(network.transport())
                        .options(OPTIONS);
        RaftHost host = settings.apply(builder).start();
        hosts.put(node, host);
        return host;
    }
}
