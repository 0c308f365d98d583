package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.StorageException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Hosts {@code n1} and {@code n2} hold the state, and a third is only named as a witness. */
@Timeout(120)
class ConfiguredWitnessTest {
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().electionTimeout(Duration.ofMillis(200)).build();

    private final MemoryNetwork network = new MemoryNetwork();
    private final Map<String, MemoryStorage> disks = new TreeMap<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private String witness = "w";
    private boolean shared;
    private RaftOptions options = OPTIONS;

    @AfterEach
    void stopAll() throws IOException {
        for (RaftHost host : hosts.values()) {
            host.close();
        }
    }

    /** The first node by name coordinates the bootstrap. */
    @ParameterizedTest
    @CsvSource({"w, false", "arbiter, true"})
    @Tag("slow")
    void witnessFollowsGroupsAsTheyOpenAndClose(String name, boolean sharedMembership)
            throws IOException {
        witness = name;
        shared = sharedMembership;
        List.of("n1", "n2", witness).forEach(this::start);
        RaftGroup first = openOnBoth("first");
        assertThat(first.propose(Payload.of(1)).join().asLong()).isEqualTo(1);
        assertThat(first.members().membership().on(NodeId.of(witness)).isWitness()).isTrue();
        await().until(() -> first.lowestApplicationVersion() == 2);

        assertThat(openOnBoth("later").propose(Payload.of(5)).join().asLong()).isEqualTo(5);
        List<RaftGroup> closing =
                List.of(hosts.get("n1").group("later"), hosts.get("n2").group("later"));
        closing.forEach(RaftGroup::close);
        closing.forEach(group -> group.stopped().join());
        await().until(() -> hosts.get(witness).unopened().size() == 1);
        await().until(() -> hosts.get(witness).health().isReady());

        hosts.remove(witness).close();
        start(witness);
        RaftGroup later = openOnBoth("later");
        assertThat(later.propose(Payload.of(1)).join().asLong()).isEqualTo(6);
        hosts.remove("n2").close();
        assertThat(later.read(Payload.EMPTY).join().asLong()).isEqualTo(6);
    }

    /** The absent host may hold the first group, if the founders have lost their directories. */
    @ParameterizedTest
    @CsvSource({"w", "arbiter"})
    @Tag("slow")
    void onlyFoundersWithoutDataWaitForAnAbsentPeer(String name) throws IOException {
        witness = name;
        String[] peers = {"n1=m:1", "n2=m:2", name + "=m:3", "n4=m:4"};
        for (String node : List.of("n1", "n2", name)) {
            hosts.put(node, builder(node).peers(peers).founders("n1", "n2", name).start());
        }
        List<RaftGroup> first =
                Stream.of("n1", "n2")
                        .map(node -> hosts.get(node).open("first", new SumMachine()))
                        .toList();
        await().during(Duration.ofSeconds(2)).until(() -> first.getFirst().history().isEmpty());

        try (var _ = builder("n4").peers(peers).founders("n1", "n2", name).start()) {
            first.forEach(group -> group.awaitReady().join());
        }
        first.forEach(RaftGroup::close);

        assertThat(openOnBoth("later").propose(Payload.of(5)).join().asLong()).isEqualTo(5);
    }

    @Test
    void witnessIsAddedToAGroupThatWasBootstrappedWithoutIt() {
        options = ThreeHosts.stableLeader(OPTIONS).build();
        List.of("n1", "n2", "w").forEach(this::start);
        List<NodeId> founders = List.of(NodeId.of("n1"), NodeId.of("n2"));
        RaftGroup group = hosts.get("n1").open("sum", founders, new SumMachine());
        hosts.get("n2").open("sum", founders, new SumMachine());
        group.propose(Payload.of(1)).join();
        assertThat(group.members().membership().voters()).hasSize(2);
        assertThat(alarms("n1"))
                .contains("w is listed in witnesses, but is not a member of group sum");

        group.changeMembers(MembershipChange.builder().addWitness("w").build()).join();
        group.awaitVoter(NodeId.of("w")).join();
        assertThat(group.members().membership().hasWitnesses()).isTrue();
        await().until(() -> alarms("n1").isEmpty());
    }

    @Test
    void listedWitnessThatIsAFullMemberIsAFindingUntilItIsConverted() throws IOException {
        for (String node : List.of("n1", "n2", "w")) {
            hosts.put(node, builder(node).witnesses().start());
            hosts.get(node).open("sum", new SumMachine());
        }
        hosts.get("n1").group("sum").awaitReady().join();
        hosts.remove("n1").close();
        start("n1");
        RaftGroup group = hosts.get("n1").open("sum", new SumMachine());
        group.awaitReady().join();
        assertThat(alarms("n1"))
                .containsExactly("w is listed in witnesses, but is a full replica of group sum");

        group.changeMembers(MembershipChange.builder().remove("w").build()).join();
        hosts.remove("w").close();
        disks.remove("w");
        start("w");
        await().until(
                        () ->
                                hosts.get("w").groups().stream()
                                        .anyMatch(own -> own.history().isPresent()));
        group.awaitReady().join();
        group.changeMembers(MembershipChange.builder().addWitness("w").build()).join();
        await().until(() -> alarms("n1").isEmpty());
    }

    @Test
    void listedWitnessThatRunsTheApplicationBootstrapsNothing() throws IOException {
        List.of("n1", "n2").forEach(this::start);
        hosts.put("w", builder("w").witnesses().start());
        hosts.get("w").open("sum", new SumMachine());
        RaftGroup group = openOnBoth("sum");
        await().untilAsserted(
                        () ->
                                assertThat(hosts.get("n1").status().toString())
                                        .contains("FOUNDING_WAITS"));
        assertThat(group.status().leader()).isNull();
        await().until(() -> alarms("n1").toString().contains("runs the application"));

        hosts.remove("w").close();
        disks.remove("w");
        start("w");
        group.awaitReady().join();
        assertThat(group.members().membership().hasWitnesses()).isTrue();
        await().until(() -> alarms("n1").isEmpty());
    }

    @Test
    void witnessRefusesADirectoryWithAFullReplicaAndKeepsItsData() throws IOException {
        hosts.put("w", builder("w").peers("w=h:3").witnesses().start());
        hosts.get("w").open("sum", new SumMachine()).propose(Payload.of(7)).join();
        hosts.remove("w").close();

        assertThatThrownBy(builder("w")::start)
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("holds a full replica of group sum")
                .hasMessageContaining("lockstep members add w --witness");

        hosts.put("w", builder("w").peers("w=h:3").witnesses().start());
        RaftGroup group = hosts.get("w").open("sum", new SumMachine());
        assertThat(group.read(Payload.EMPTY).join().asLong()).isEqualTo(7);
    }

    @Test
    void settingsThatCannotWorkAreRefused() {
        assertThatThrownBy(builder("n1").witnesses("w", "n2")::start)
                .hasMessageContaining("too many witnesses");
        assertThatThrownBy(builder("n1").witnesses("x")::start)
                .hasMessageContaining("not among the peers");
        assertThatThrownBy(
                        builder("n1").autopilot(AutopilotOptions.defaults().withStandbys("w"))
                                ::start)
                .hasMessageContaining("both witnesses and autopilot.standbys");
    }

    @Test
    void applicationCannotOpenOrJoinAGroupOnAListedWitness() {
        start("w");
        RaftHost host = hosts.get("w");
        List<NodeId> voters = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("w"));
        List<ThrowingCallable> calls =
                List.of(
                        () -> host.open("sum", new SumMachine()),
                        () -> host.open("sum", voters, new SumMachine()),
                        () -> host.join("sum", new SumMachine()),
                        () -> host.openWitness("sum"),
                        () -> host.openWitness("sum", voters));
        for (ThrowingCallable call : calls) {
            assertThatThrownBy(call)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("is listed in witnesses");
        }
        assertThat(host.groups()).isEmpty();
    }

    @Test
    void findingsDoNotAdviseReplacingTheOnlyHolderOfAWrite() throws IOException {
        List.of("n1", "n2", "w").forEach(this::start);
        RaftGroup group = openOnBoth("sum");
        group.propose(Payload.of(1)).join();
        hosts.remove("n2").close();
        await().until(() -> remedies("n1").contains("members replace"));
        group.propose(Payload.of(1)).join();

        hosts.remove("n1").close();
        start("n2");
        hosts.get("n2").open("sum", new SumMachine());
        for (String node : List.of("n2", "w")) {
            await().untilAsserted(
                            () ->
                                    assertThat(remedies(node))
                                            .contains("only copy")
                                            .doesNotContain("replace"));
        }
    }

    private String remedies(String node) {
        return hosts.get(node).findings().stream().map(HostFinding::remedy).toList().toString();
    }

    private List<String> alarms(String node) {
        return hosts.get(node).findings().stream()
                .filter(finding -> finding.isAlarm() && finding.check().equals("voters"))
                .map(HostFinding::message)
                .toList();
    }

    private RaftGroup openOnBoth(String group) {
        hosts.get("n2").open(group, new SumMachine());
        return hosts.get("n1").open(group, new SumMachine());
    }

    private void start(String node) {
        try {
            hosts.put(node, builder(node).start());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private RaftHost.Builder builder(String node) {
        RaftHost.Builder builder =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers("n1=h:1", "n2=h:2", witness + "=h:3")
                        .witnesses(witness)
                        .storage(disks.computeIfAbsent(node, n -> new MemoryStorage()))
                        .transport(network.transport())
                        .options(options);
        return node.equals(witness)
                ? builder
                : builder.applicationVersion(2).sharedMembership(shared);
    }
}
