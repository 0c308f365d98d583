package dev.lockstep.raft.testkit.runtime.duty;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.AutopilotOptions;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.engine.net.MessageCodec;
import dev.lockstep.raft.testkit.engine.net.SimulatedNetwork;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.testkit.net.NetworkFaults;
import dev.lockstep.raft.testkit.sim.SchedulingDelays;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three voters and the standby n4, in simulated time. Node n1 leads whenever it can. */
@Isolated
class AutopilotTest {
    private static final long SECOND = 1_000_000_000;

    private final VirtualTime time = new VirtualTime(7);
    private final SimulatedNetwork network = new SimulatedNetwork(time, MessageCodec.BY_REFERENCE);
    private final Map<String, SimulatedDisk> disks = new TreeMap<>();
    private final Map<String, SimulatedProcess> processes = new TreeMap<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final List<String> events = new ArrayList<>();
    private AutopilotOptions autopilot =
            AutopilotOptions.defaults()
                    .withDeadAfter(Duration.ofSeconds(20))
                    .withStableAfter(Duration.ofSeconds(4))
                    .withStandbys("n4");
    private final Map<String, String> zones = new TreeMap<>();
    private RaftOptions options;
    private int groups = 1;
    private int boots;
    private int wakeUps;

    private final RaftListener listener =
            new RaftListener() {
                @Override
                public void memberUnreachable(GroupId group, NodeId member) {
                    events.add(member + " down");
                }

                @Override
                public void memberReachable(GroupId group, NodeId member) {
                    events.add(member + " up");
                }

                @Override
                public void sleeps(GroupId group, boolean isQuiescent) {
                    wakeUps += isQuiescent ? 0 : 1;
                }
            };

    private void start(boolean quiescent) throws IOException {
        options =
                RaftOptions.defaults()
                        .with()
                        .sleepAfter(Duration.ofSeconds(quiescent ? 2 : 0))
                        .build();
        for (String node : List.of("n1", "n2", "n3", "n4")) {
            boot(node);
        }
        pass(20);
    }

    private void boot(String node) throws IOException {
        boots++;
        int coreLoops = time.random().fork("core loops " + boots).pick(List.of(1, 2, 3, 8, 16));
        MachineClock clock = MachineClock.exact(time);
        SimulatedProcess process =
                new SimulatedProcess(time, clock, SchedulingDelays.CALM, node, boots);
        SimulatedDisk disk = disks.computeIfAbsent(node, key -> new SimulatedDisk(time, key));
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers("n1=h:1,n2=h:2,n3=h:3,n4=h:4")
                        .storage(
                                FileStorage.on(disk.mount(), time.random().fork("boot " + boots))
                                        .withSegmentBytes(256 << 10))
                        .transport(network.transport(NodeId.of(node), process, true))
                        .workers(process)
                        .clock(clock)
                        .seed(boots)
                        .coreThreads(coreLoops)
                        .applyThreads(1)
                        .options(
                                options.with()
                                        .electionPriority(node.equals("n1") ? 100 : 99)
                                        .build())
                        .listener(listener);
        if (zones.containsKey(node)) {
            builder.zone(zones.get(node));
        }
        RaftHost host = (autopilot == null ? builder : builder.autopilot(autopilot)).start();
        for (int i = 0; i < groups; i++) {
            host.open("g" + i, new Sum());
        }
        processes.put(node, process);
        hosts.put(node, host);
    }

    private void kill(String node) {
        processes.get(node).kill();
        disks.get(node).kill();
    }

    private SimulatedDisk restartEmpty(String node) throws IOException {
        kill(node);
        SimulatedDisk old = disks.remove(node);
        boot(node);
        return old;
    }

    private void pass(int seconds) {
        time.runFor(seconds * SECOND);
    }

    private Configuration members() {
        return hosts.get("n1").group("g0").members();
    }

    private void assertMembers(String voters, String learners) {
        assertThat(hosts.get("n1").groups())
                .hasSize(groups)
                .extracting(group -> group.members().membership())
                .extracting(now -> names(now.voters()) + "/" + names(now.learners()))
                .containsOnly(voters + "/" + learners);
    }

    private static String names(List<ReplicaId> replicas) {
        return String.join(" ", replicas.stream().map(each -> each.node().value()).toList());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void stoppedMemberIsReportedOnceIfItDoesNotReturn(boolean quiescent) throws IOException {
        // A reset that overtakes the announcement of a shutdown would make it look like a crash.
        network.setFaults(new NetworkFaults(50_000, 500_000, 0, 0, 0, 1, true, 0));
        autopilot = AutopilotOptions.defaults();
        groups = 2;
        start(quiescent);
        try (LoggedLines log = new LoggedLines("dev.lockstep.raft")) {
            restartAfter("n3", 290);
            restartAfter("n3", 290);
            assertThat(log.warnings()).isEmpty();

            restartAfter("n3", 320);
            restartAfter("n3", 320);
            assertThat(log.warnings())
                    .hasSize(2)
                    .allMatch(line -> line.startsWith("n1: member n3 is unreachable"));

            hosts.get("n3").close();
            for (var group : hosts.get("n1").groups()) {
                var unused = group.changeMembers(MembershipChange.builder().remove("n3").build());
            }
            pass(320);
            assertMembers("n1 n2 n4", "");
            assertThat(log.warnings()).hasSize(2);
        }
    }

    private void restartAfter(String node, int seconds) throws IOException {
        hosts.get(node).close();
        pass(seconds);
        boot(node);
        pass(10);
    }

    @Test
    void zoneStaysKnownWhileItsHostIsDownAndFollowsARestart() throws IOException {
        zones.putAll(Map.of("n1", "a", "n3", "c"));
        start(false);
        NodeId n3 = NodeId.of("n3");
        kill("n3");
        kill("n1");
        boot("n1");
        pass(5);
        assertThat(hosts.get("n1").zone(NodeId.of("n1"))).contains("a");
        assertThat(hosts.get("n1").zone(NodeId.of("n2"))).isEmpty();
        assertThat(hosts.get("n1").zone(n3)).contains("c");
        assertThat(hosts.get("n1").attributes(NodeId.of("n1"))).isEmpty();

        for (String zone : new String[] {null, "d"}) {
            zones.compute("n3", (node, old) -> zone);
            boot("n3");
            pass(5);
            assertThat(hosts.get("n1").zone(n3).orElse(null)).isEqualTo(zone);
            kill("n3");
        }
    }

    @Test
    void losingAVoterAndThenItsReplacementKeepsTheLeader() throws IOException {
        zones.putAll(Map.of("n1", "a", "n2", "b", "n3", "c", "n4", "c"));
        start(false);
        long before = members().index();
        long term = hosts.get("n1").group("g0").status().term();
        kill("n3");
        assertThat(time.runUntil(() -> members().index() > before, 30 * SECOND)).isTrue();
        kill("n4");
        pass(10);
        assertThat(members().committed()).isTrue();
        assertThat(hosts.get("n1").group("g0").status().term()).isEqualTo(term);
        assertThat(hosts.get("n2").group("g0").status().leader()).isEqualTo(NodeId.of("n1"));
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void deadVoterSwapsRolesWithTheStandby(boolean quiescent) throws IOException {
        start(quiescent);
        kill("n3");
        pass(19);
        assertMembers("n1 n2 n3", "n4");
        assertThat(events).containsExactly("n3 down");
        pass(6);
        assertMembers("n1 n2 n4", "n3");
        boot("n3");
        pass(10);
        assertMembers("n1 n2 n4", "n3");
        assertThat(events).containsExactly("n3 down", "n3 up");
        kill("n2");
        pass(25);
        assertMembers("n1 n3 n4", "n2");
    }

    @Test
    @Tag("slow")
    void quiescentGroupsWakeOnlyForTheirChange() throws IOException {
        groups = 30;
        start(true);
        wakeUps = 0;
        pass(60);
        kill("n3");
        pass(19);
        assertThat(wakeUps).isZero();
        pass(6);
        assertMembers("n1 n2 n4", "n3");
        assertThat(wakeUps).isGreaterThanOrEqualTo(groups);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void voterThatReturnsBrieflyIsKept(boolean quiescent) throws IOException {
        start(quiescent);
        Configuration before = members();
        for (int i = 0; i < 5; i++) {
            kill("n3");
            pass(15);
            boot("n3");
            time.runFor(SECOND * 7 / 10);
        }
        assertThat(members()).isEqualTo(before);
        assertThat(events).containsExactly("n3 down");
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void unstableStandbyIsNotPromoted(boolean quiescent) throws IOException {
        start(quiescent);
        kill("n3");
        for (int i = 0; i < 12; i++) {
            kill("n4");
            boot("n4");
            pass(3);
        }
        assertMembers("n1 n2 n3", "n4");
        pass(8);
        assertMembers("n1 n2 n4", "n3");
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void pauseOfTheLeaderDoesNotCount(boolean quiescent) throws IOException {
        start(quiescent);
        kill("n3");
        pass(5);
        List<SimulatedProcess> running =
                processes.values().stream().filter(SimulatedProcess::alive).toList();
        running.forEach(SimulatedProcess::pause);
        pass(60);
        running.forEach(SimulatedProcess::resume);
        pass(10);
        assertMembers("n1 n2 n3", "n4");
        pass(25);
        assertMembers("n1 n2 n4", "n3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void emptyNodesAreReadmittedInTheirRoles(boolean quiescent) throws IOException {
        start(quiescent);
        Membership before = members().membership();
        restartEmpty("n3");
        restartEmpty("n4");
        pass(18);
        assertMembers("n1 n2 n3", "n4");
        assertThat(members().membership().replicas()).filteredOn(before::contains).hasSize(2);
    }

    @Test
    void removedNodesStayOut() throws IOException {
        start(false);
        var removal =
                hosts.get("n1")
                        .group("g0")
                        .changeMembers(
                                MembershipChange.builder().remove("n3").remove("n4").build());
        pass(2);
        assertThat(removal).isCompleted();
        restartEmpty("n3");
        kill("n4");
        boot("n4");
        pass(30);
        assertMembers("n1 n2", "");
    }

    @Test
    @Tag("slow")
    void twoDirectoriesWithOneNameDoNotReplaceEachOtherInTurn() throws IOException {
        start(false);
        Configuration first = members();
        SimulatedDisk other = restartEmpty("n3");
        pass(15);
        Configuration second = members();
        assertThat(second).isNotEqualTo(first);
        for (int i = 0; i < 4; i++) {
            kill("n3");
            other = disks.put("n3", other);
            boot("n3");
            pass(15);
        }
        assertThat(members()).isEqualTo(second);
    }

    @Test
    @Tag("slow")
    void groupWithoutStandbysShrinksOnlyToTheMinimum() throws IOException {
        autopilot = autopilot.withStandbys().withMinVoters(3);
        start(false);
        kill("n4");
        pass(25);
        assertMembers("n1 n2 n3", "n4");
        kill("n3");
        pass(30);
        assertMembers("n1 n2 n3", "n4");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void standbyTakesTheVoteOfARemovedVoter(boolean quiescent) throws IOException {
        autopilot = autopilot.withMinVoters(3);
        start(quiescent);
        assertMembers("n1 n2 n3", "n4");
        remove("n3");
        kill("n3");
        pass(8);
        assertMembers("n1 n2 n4", "");
        kill("n2");
        var read = hosts.get("n1").group("g0").awaitReady();
        pass(5);
        assertThat(read).isCompleted();
    }

    @Test
    void groupDoesNotGrowWithoutAMinimum() throws IOException {
        start(false);
        remove("n3");
        pass(30);
        assertMembers("n1 n2", "n4");
    }

    private void remove(String node) {
        MembershipChange change = MembershipChange.builder().remove(node).build();
        var removal = hosts.get("n1").group("g0").changeMembers(change);
        pass(2);
        assertThat(removal).isCompleted();
    }

    @Test
    @Tag("slow")
    void autopilotIsOffByDefault() throws IOException {
        autopilot = null;
        start(false);
        restartEmpty("n3");
        pass(30);
        assertThat(members().index()).isZero();
        assertThat(events).isEmpty();
    }
}
