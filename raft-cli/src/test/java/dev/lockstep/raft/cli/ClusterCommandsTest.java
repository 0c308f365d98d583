package dev.lockstep.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.tools.Replay;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the command against real hosts. */
@Tag("slow")
class ClusterCommandsTest {
    /** Long enough that a stalled JVM does not change the leader. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(3);

    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));

    private final Map<String, String> peers = new TreeMap<>();
    private final Map<String, RaftHost> hosts = new TreeMap<>();
    private final Map<String, AdminServer> servers = new TreeMap<>();
    private final Map<String, String> environment =
            new HashMap<>(Map.of("LOCKSTEPCTL_TOKEN", TOKEN));
    private static final String TOKEN = "a-long-enough-test-token";
    private static final String RESTORE =
            "storage restore --yes --cluster new --node m1 --voters m1 --into";
    @TempDir Path directory;

    private final HeldPorts ports = new HeldPorts();

    @AfterEach
    void stopAll() throws IOException {
        ports.close();
        for (String node : List.copyOf(hosts.keySet())) {
            stop(node);
        }
    }

    @Test
    void resourcesNamesTheLargestOwnersAndTheNodesThatAreMissing() throws IOException {
        startThree("g");
        Map<String, Long> owners =
                Map.of("client light", 1L, "client heavy", 70L, "client idle", 0L);
        Runnable removal =
                hosts.get("n2")
                        .reportResources(
                                () -> List.of(ResourceUse.of("seats", "seats", 71, 100, owners)));
        stop("n3");

        run("resources")
                .prints("seats", "100", "client heavy (70), client light (1)", "n3 is not shown");
        assertThat(run("resources --node n1 --json").json().toString())
                .contains("n1")
                .doesNotContain("n2", "seats");
        run("resources --node n3").fails(Exit.REFUSED.code, "no node reported");
        removal.run();
        assertThat(run("resources --json").json().toString())
                .contains("n2")
                .doesNotContain("seats");
    }

    @Test
    void locksNeedACoordinationGroup() throws IOException {
        startThree("g");
        run("locks list").fails(3, "no coordination group was found");
    }

    @Test
    void membershipChangesAreSafeAndRepeatable() throws IOException {
        startThree("g");
        run("status --wait").prints("healthy", "survives 1 more failure", "MEMORY", " MiB");
        start("n4", "g");
        changesOnce("members add n4 --learner", "n4 is a learner");
        changesOnce("members promote n4", "n4 is a voter");
        changesOnce("members remove n4", "n4 is not a member");
        stop("n4");

        run("transfer n2").prints("n2 is the leader");
        stop("n3");
        start("n3", "g"); // with an empty directory
        // It counts as down until its peers learn its new endpoint, but never as healthy.
        SOON.until(() -> run("status").fails(1, "n3 is").err().contains("n3 is not ready"));
        run("members add n3").fails(3, "members replace n3");
        changesOnce("members replace n3", "n3 is a voter");
        run("status --wait").prints("healthy");

        stop("n1");
        run("status").fails(1, "n1 is");
        run("status --safe-to-stop n2").fails(1, "n2 is not safe to stop");
        run("members remove n3").fails(3, "quorum");
        start("n5", "g");
        run("members replace typo n5").fails(3, "typo is not a member");
        List<Integer> voterCounts = new CopyOnWriteArrayList<>();
        hosts.get("n2")
                .group("g")
                .addListener(
                        new RaftListener() {
                            @Override
                            public void configurationChanged(GroupId group, Configuration now) {
                                voterCounts.add(now.membership().voters().size());
                            }
                        });
        changesOnce("members replace n1 n5", "Voters: n2, n3, n5");
        // With four voters, one of them dead, the group would not survive the loss of n5.
        assertThat(voterCounts).containsOnly(3);
        run("status --wait --safe-to-stop n2").prints("n2 is safe to stop");
        assertThat(run("members replace n5 n3").prints("Voters: n2, n3").err())
                .contains("warning: group g went from 3 to 2 voters", "already a member");
    }

    @Test
    void setReplacesAllVotersAndKeepsThemWhileAListedNodeIsMissing() throws IOException {
        startThree("g");
        run("status --wait").prints("healthy");
        for (String node : List.of("n4", "n5", "n6", "n7")) {
            start(node, "g");
        }
        run("members set n4,n4").fails(2, "each once");
        run("members add n7 --learner").prints("n7 is a learner");
        changesOnce("members set n1,n2,n3,n4,n5", "Voters: n1, n2, n3, n4, n5");

        stop("n3");
        SOON.until(() -> run("members list").out().contains("unreachable"));
        Run.of(environment, "members set n1 n2 n3 --timeout 2s").fails(3, "not known to reach n3");

        run("members set n4,n5,n6").prints("Voters: n4, n5, n6");
        run("members set n4,n5,n6").prints("nothing changed");
        assertThat(hosts.get("n4").group("g").members().membership().learners()).hasSize(1);
    }

    /** Runs the procedure in docs/guides/replay.md. A node that was down has not halted. */
    @ParameterizedTest
    @ValueSource(ints = {3, 2})
    void fixIsRolledOutAfterACommandHasHaltedTheGroup(int halted) throws IOException {
        List<String> nodes = List.of("n1", "n2", "n3");
        CountDownLatch bug = new CountDownLatch(halted);
        for (String node : nodes) {
            reserve(node);
        }
        for (String node : nodes) {
            deploy(node, new Sum(bug));
        }
        run("status --wait").prints("healthy");
        run("status --halted").fails(2, "--safe-to-stop");
        run("status --wait --safe-to-stop n1").prints("n1 is safe to stop");
        run("status --halted --safe-to-stop n1").fails(1, "no state machine has failed");
        if (halted == 2) {
            stop("n3");
        }
        for (long amount = 1; amount <= 10; amount++) {
            hosts.get("n1").group("g").propose(Payload.of(amount)).join();
        }
        var unused = hosts.get("n1").group("g").propose(Payload.of(Sum.POISON));
        SOON.until(() -> hosts.keySet().stream().allMatch(this::hasHalted));
        if (halted == 2) {
            deploy("n3", new Sum(bug));
            run("status --safe-to-stop n3").fails(1, "n3 is not safe to stop");
        }
        assertThat(hosts.values()).noneMatch(host -> host.health().isReady());
        run("status --wait --halted --safe-to-stop n1").prints("n1 is safe to stop");

        for (String node : nodes) {
            run("status --wait --safe-to-stop " + node).prints("is safe to stop");
            stop(node);
            askRunningNodes();
            String next = node.equals("n3") ? "n1" : "n3";
            run("status --safe-to-stop " + next).fails(1, "not safe to stop"); // "other" needs it
            hosts.get(next).group("other").propose(Payload.of(1)).join();
            deploy(node, new Sum(null));
            if (!node.equals("n1")) {
                SOON.until(() -> hosts.get(node).health().isReady());
            } else if (halted == 3) {
                assertThat(hosts.get(node).health().isReady()).as("without a quorum").isFalse();
            }
        }
        run("status --wait").prints("healthy");
        for (RaftHost host : hosts.values()) {
            assertThat(host.group("g").read(Payload.EMPTY).join().asLong())
                    .isEqualTo(55 + Sum.POISON);
            assertThat(host.group("other").read(Payload.EMPTY).join().asLong()).isEqualTo(3);
        }

        Path set = directory.resolve("set");
        run("backup --all-groups --compress", set).prints("g: saved", "other: saved");
        try (var replay = Replay.of(set, "g").open(() -> new Sum(null))) {
            replay.runTo(replay.lastIndex());
            assertThat(replay.query(Payload.EMPTY).asLong()).isEqualTo(55 + Sum.POISON);
        }
    }

    private boolean hasHalted(String node) {
        Fault fault = hosts.get(node).group("g").status().fault();
        return fault != null && fault.code() == Fault.Code.STATE_MACHINE_FAILED;
    }

    private void deploy(String node, Sum release) throws IOException {
        start(node, directory.resolve(node));
        hosts.get(node).open("g", release);
        hosts.get(node).open("other", new Sum(null));
        askRunningNodes();
    }

    private void askRunningNodes() {
        environment.put(
                "LOCKSTEPCTL_ENDPOINTS",
                String.join(",", servers.values().stream().map(AdminServer::url).toList()));
    }

    @Test
    void pendingGroupIsShownAndDoesNotBlockARollingRestart() throws IOException {
        startThree("a");
        RaftGroup added = hosts.get("n3").open("b", new Stateless());
        SOON.until(added::isPending);
        run("status --wait").prints("healthy", "n3: group b is pending");
        run("status --wait --safe-to-stop n3").prints("n3 is safe to stop");
        assertThat(run("members list --all-groups").prints("leader").out())
                .containsPattern("b +n3 +- +pending");
    }

    @Test
    void optionsChangeOnEveryNodeOrNone() throws IOException {
        startThree("g");
        run("status --wait").prints("healthy");
        run("options set storage.snapshot-bytes-per-second=20MiB groups.g.snapshot-bytes=1GiB")
                .prints("n1, n2, n3 until each restarts");
        run("options").prints("20MiB*", "groups.g.snapshot-bytes", "1GiB*");
        run("options set election-timeout=30s --node n2").prints("Changed on n2");
        run("status --wait").prints("election-timeout differs: n1=3s, n2=30s, n3=3s");
        run("options set heartbeat-interval=5s --node n2").fails(3, "starts elections");
        run("options set max-sessions=1").fails(3, "cannot change at run time");
        run("options set sleep-after=10s").fails(3, "n2: ", "No option was changed");
        assertThat(hosts.get("n1").options().values()).containsEntry("sleep-after", "0");
        run("options reset election-timeout").prints("Reset");
        assertThat(run("--json options").json().getAsJsonArray("differences")).isEmpty();

        environment.remove("LOCKSTEPCTL_TOKEN");
        run("options set proposal-timeout=1s").fails(5, "credentials");
    }

    @Test
    void commandsCoverAllGroups() throws IOException {
        startThree("a", "b", "c");
        run("snapshot").fails(2, "3 groups", "--all-groups");
        run("snapshot -g absent").fails(3, "absent");
        run("snapshot --all-groups --node n3").prints("a: n3", "c: n3");
        run("transfer n2 --all-groups").prints("a: n2", "c: n2");
        run("status --wait").prints("healthy");
        run("balance").prints("2 leaderships moved");
        assertThat(run("--json members list --all-groups").json().getAsJsonArray("groups"))
                .hasSize(3);

        Path backups = directory.resolve("backups");
        run("backup --all-groups --compress", backups).prints("a: saved", "c: saved");
        run("backup --all-groups", backups).fails(3, "already exists");
        Path restored = directory.resolve("restored");
        run(RESTORE, restored, backups.resolve("b.backup")).fails(3, "a, c is missing");
        run(RESTORE, restored, backups).prints("m1");
        run("storage inspect", restored).prints("m1");

        environment.put("LOCKSTEPCTL_TOKEN", "wrong");
        run("drain n1").fails(5, "the token was refused");
    }

    @Test
    void closedGroupIsNamedAndARerunCompletesTheSet() throws IOException {
        startThree("a", "b", "c");
        for (RaftHost host : hosts.values()) {
            RaftGroup group = host.group("b");
            group.close();
            group.stopped().join();
        }
        SOON.until(() -> hosts.values().stream().allMatch(host -> host.group("b") == null));
        run("status --wait").prints("not assessed: b");
        for (String command :
                List.of("members list", "snapshot", "transfer n2", "members add n3")) {
            Run run = run(command + " --all-groups").fails(3, "group b: it is closed");
            assertThat(run.out()).containsPattern("(?m)^c[: ]");
        }
        run("snapshot --all-groups --except b").prints("a: ", "c: ");

        Path set = directory.resolve("set");
        Path restored = directory.resolve("restored");
        run("backup --all-groups", set).fails(3, "group b: it is closed", "incomplete");
        run(RESTORE, restored, set).fails(3, "no backup was saved of b");
        hosts.values().forEach(host -> host.open("b", new Stateless()));
        run("status --wait").prints("healthy");
        run("backup --all-groups", set).prints("a: kept", "b: saved", "c: kept", "is complete");
        run(RESTORE, restored, set).prints("group 'a'", "group 'b'", "group 'c'");
    }

    private void changesOnce(String command, String result) {
        assertThat(run(command).prints(result).out()).doesNotContain("nothing changed");
        run(command).prints(result, "nothing changed");
    }

    private Run run(String words, Object... more) {
        return Run.of(environment, words.replaceFirst(" |$", " --timeout 60s$0"), more);
    }

    private void startThree(String... groups) throws IOException {
        List<String> nodes = List.of("n1", "n2", "n3");
        for (String node : nodes) {
            reserve(node);
        }
        for (String node : nodes) {
            start(node, groups);
        }
        environment.put(
                "LOCKSTEPCTL_ENDPOINTS", servers.get("n1").url() + "," + servers.get("n2").url());
        run("status --wait").prints("healthy");
    }

    private void reserve(String node) throws IOException {
        if (!peers.containsKey(node)) {
            peers.put(node, ports.next(node));
        }
    }

    private void start(String node, String... groups) throws IOException {
        start(node, Files.createTempDirectory(directory, node), groups);
    }

    private void start(String node, Path data, String... groups) throws IOException {
        reserve(node);
        ports.letHostsListen();
        RaftHost host =
                RaftHost.builder()
                        .cluster("test")
                        .node(node)
                        .peers(String.join(",", peers.values()))
                        .options(
                                RaftOptions.defaults()
                                        .with()
                                        .electionTimeout(ELECTION_TIMEOUT)
                                        .build())
                        .storage(FileStorage.in(data).withSegmentBytes(1 << 20))
                        .transport(NettyTransport.plaintext())
                        .extension(AdminServer.builder().token(TOKEN).build())
                        .start();
        hosts.put(node, host);
        for (String group : groups) {
            host.open(group, Stream.of("n1", "n2", "n3").map(NodeId::of).toList(), new Stateless());
        }
        servers.put(node, host.extension(AdminServer.class));
    }

    private void stop(String node) throws IOException {
        servers.remove(node);
        hosts.remove(node).close(Duration.ofSeconds(5));
    }

    private static final class Sum implements StateMachine {
        static final long POISON = 1000;

        private final CountDownLatch bug;
        private long sum;

        /** The fixed release has no latch. */
        Sum(CountDownLatch bug) {
            this.bug = bug;
        }

        @Override
        public Payload apply(Command command) {
            long amount = command.payload().asLong();
            if (amount == POISON && bug != null) {
                // A leader that halted at once might not tell every follower of the commit.
                bug.countDown();
                SOON.until(() -> bug.getCount() == 0);
                throw new IllegalStateException("a bug");
            }
            sum += amount;
            return Payload.EMPTY;
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(sum);
        }

        @Override
        public SnapshotSource snapshot() {
            long frozen = sum;
            return out -> out.writeLong(frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            sum = in.readLong();
        }
    }

    static class Stateless implements StateMachine {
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
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }
}
