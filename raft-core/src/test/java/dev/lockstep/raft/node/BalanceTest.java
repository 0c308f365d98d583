package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.RaftListener;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Hosts balance the leadership of their groups on request. */
@Timeout(120)
@Tag("slow")
class BalanceTest {
    private static final int GROUPS = 30;

    /** A pause of one election timeout ends the transfers in flight, and can start elections. */
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().electionTimeout(Duration.ofSeconds(4)).build();

    private final ThreeHosts hosts = new ThreeHosts(OPTIONS);

    @AfterEach
    void close() throws IOException {
        hosts.close();
    }

    private void start(String node) throws IOException {
        RaftHost host = hosts.startHost(node);
        for (int i = 0; i < GROUPS; i++) {
            RaftGroup unusedGroup = host.open("group-" + i, new SumMachine());
        }
    }

    private void awaitReady(String node) throws Exception {
        for (RaftGroup group : hosts.host(node).groups()) {
            get(group.awaitReady());
        }
    }

    private void startAll() throws Exception {
        for (String node : ThreeHosts.NODES) {
            start(node);
        }
        for (String node : ThreeHosts.NODES) {
            awaitReady(node);
        }
    }

    /** Moves all leadership to one host and waits until the others know. */
    private void haveAllLedBy(String node) throws Exception {
        for (String other : ThreeHosts.NODES) {
            for (RaftGroup group : hosts.host(other).groups()) {
                if (!other.equals(node) && other.equals(leader(group))) {
                    get(group.transferLeadership(NodeId.of(node)));
                }
            }
        }
        await().until(() -> ledKnownToAll().equals(Map.of(node, GROUPS)));
    }

    private static String leader(RaftGroup group) {
        NodeId leader = group.status().leader();
        return leader == null ? "none" : leader.value();
    }

    /** Returns the number of groups that each host leads, or nothing while the hosts disagree. */
    private Map<String, Integer> ledKnownToAll() {
        Map<String, Integer> led = new TreeMap<>();
        for (RaftGroup group : hosts.host("n1").groups()) {
            String leader = leader(group);
            for (String other : ThreeHosts.NODES) {
                if (!leader(hosts.host(other).group(group.id().name())).equals(leader)) {
                    return Map.of();
                }
            }
            led.merge(leader, 1, Integer::sum);
        }
        return led;
    }

    private List<LeaderBalance> balanceAllAtOnce() throws Exception {
        List<CompletableFuture<LeaderBalance>> asked = new ArrayList<>();
        for (String node : ThreeHosts.NODES) {
            asked.add(hosts.host(node).balanceLeaders());
        }
        List<LeaderBalance> done = new ArrayList<>();
        for (CompletableFuture<LeaderBalance> each : asked) {
            done.add(get(each));
        }
        return done;
    }

    @Test
    void afterARollingRestartEveryHostGetsItsShareAndThenNothingMoves() throws Exception {
        startAll();
        for (String node : ThreeHosts.NODES) {
            hosts.stop(node);
            start(node);
            awaitReady(node);
        }
        await().until(() -> !ledKnownToAll().isEmpty());
        assertThat(ledKnownToAll())
                .as("the last host has transferred all its groups")
                .doesNotContainKey("n3");

        List<LeaderBalance> first = balanceAllAtOnce();
        assertThat(first).allMatch(done -> done.kept().isEmpty());
        assertThat(first.get(2).moved()).isEmpty();
        // Leader changes during a round can leave a small imbalance, which the next one corrects.
        await().until(() -> !ledKnownToAll().isEmpty());
        assertThat(balanceAllAtOnce()).allMatch(done -> done.kept().isEmpty());
        await().until(() -> ledKnownToAll().equals(Map.of("n1", 10, "n2", 10, "n3", 10)));
        assertThat(balanceAllAtOnce())
                .allMatch(done -> done.moved().isEmpty() && done.kept().isEmpty());
        for (RaftGroup group : hosts.host("n1").groups()) {
            assertThat(get(group.propose(Payload.of(1))).asLong()).isEqualTo(1);
        }
    }

    @Test
    void offlineHostGetsNoLeaderships() throws Exception {
        startAll();
        haveAllLedBy("n1");
        hosts.stop("n3");
        LeaderBalance done = get(hosts.host("n1").balanceLeaders());
        assertThat(done.kept()).isEmpty();
        assertThat(done.moved().values()).hasSize(GROUPS / 2).containsOnly(NodeId.of("n2"));
    }

    @Test
    void lowerPriorityHostGetsNoLeaderships() throws Exception {
        start("n1");
        start("n2");
        hosts.options(OPTIONS.with().electionPriority(10).build());
        start("n3");
        for (String node : ThreeHosts.NODES) {
            awaitReady(node);
        }
        haveAllLedBy("n1");
        LeaderBalance done = get(hosts.host("n1").balanceLeaders());
        assertThat(done.moved().values()).hasSize(GROUPS / 2).containsOnly(NodeId.of("n2"));
    }

    @Test
    void witnessHostGetsNoLeaderships() throws Exception {
        start("n1");
        start("n2");
        RaftHost witness = hosts.startHost("n3");
        for (int i = 0; i < GROUPS; i++) {
            RaftGroup unusedGroup = witness.openWitness("group-" + i);
        }
        for (String node : ThreeHosts.NODES) {
            awaitReady(node);
        }
        haveAllLedBy("n1");
        LeaderBalance done = get(hosts.host("n1").balanceLeaders());
        assertThat(done.moved().values()).hasSize(GROUPS / 2).containsOnly(NodeId.of("n2"));
    }

    @Test
    void quiescentGroupsAreBalancedToo() throws Exception {
        AtomicInteger quiescent = new AtomicInteger();
        hosts.options(
                        OPTIONS.with()
                                .electionTimeout(Duration.ofSeconds(2))
                                .sleepAfter(Duration.ofSeconds(4))
                                .build())
                .listenedToBy(
                        node ->
                                new RaftListener() {
                                    @Override
                                    public void sleeps(GroupId group, boolean now) {
                                        quiescent.addAndGet(now ? 1 : -1);
                                    }
                                });
        startAll();
        haveAllLedBy("n1");
        await().atMost(Duration.ofSeconds(30)).until(() -> quiescent.get() == 3 * GROUPS);
        assertThat(get(hosts.host("n1").balanceLeaders()).kept()).isEmpty();
        await().until(() -> ledKnownToAll().equals(Map.of("n1", 10, "n2", 10, "n3", 10)));
    }

    @Test
    void balancingEndsOnShutdownAndFailsOnAClosedHost() throws Exception {
        startAll();
        RaftHost host = hosts.host("n1");
        CompletableFuture<LeaderBalance> asked = host.balanceLeaders();
        hosts.stop("n1");
        assertThat(get(asked)).isNotNull();
        assertThatThrownBy(() -> get(host.balanceLeaders())).hasCauseInstanceOf(NotDone.class);
    }
}
