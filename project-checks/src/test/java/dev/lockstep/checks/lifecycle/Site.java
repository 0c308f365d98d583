package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.lockstep.checks.lifecycle.Application.ReadAll;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The cluster of one scenario, and what should be true of it. Whenever the scenario waits, the site
 * checks that its healthy hosts are ready and, if it is simulated, sends writes through them. A
 * host is healthy from {@link #awaitReady} until it is stopped or {@linkplain #expectUnready
 * expected to be unready}.
 */
final class Site implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(10);
    private static final int TICKS_PER_WRITE = 10;
    private static final int WRITE_ATTEMPTS = 5;
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Without a kept log, a replica that is behind a snapshot must install it. */
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults().with().keptLogBytes(0).compareStateEvery(20).build();

    /** The nodes that each group should have as voters. */
    final Map<String, Set<String>> voters = new TreeMap<>();

    /** The {@code peers} of the hosts that start from now on. */
    final Set<String> peers = new TreeSet<>();

    /** The {@code witnesses} of the hosts that start from now on. */
    final Set<String> witnesses = new TreeSet<>();

    final Writes writes = new Writes();

    private final boolean sharded;
    private final Machines machines;
    private final ReadinessWatch readiness;
    private final Map<String, Node> nodes = new TreeMap<>();
    private int ticks;
    private boolean loaded;

    Site(SetUp setUp, Machines machines, Path stores) {
        this.machines = machines;
        sharded = setUp.isSharded();
        readiness = new ReadinessWatch(machines.isSimulated());
        for (String name : Machines.NODES) {
            nodes.put(name, new Node(name, machines, setUp, stores.resolve(name)));
        }
        witnesses.addAll(setUp.layout.witnesses());
        setUp.layout.voters().forEach((group, on) -> voters.put(group, new TreeSet<>(on)));
        voters.values().forEach(peers::addAll);
        voters.forEach((group, on) -> full(on).forEach(name -> node(name).openAtStart(group, on)));
    }

    /** Starts all hosts, and gives each group some data. */
    void bootstrap() throws IOException {
        if (sharded) {
            peers.addAll(Placement.FIRST_HOSTS);
        }
        for (String name : List.copyOf(peers)) {
            start(name);
        }
        if (sharded) {
            Placement.awaitSettled(this, Placement.FIRST_HOSTS.get(0));
        }
        checkHealthy();
    }

    Node node(String name) {
        return nodes.get(name);
    }

    RaftHost host(String name) {
        return node(name).host();
    }

    List<String> running() {
        return nodes.keySet().stream().filter(name -> node(name).isRunning()).toList();
    }

    /** Leaves out the witnesses. */
    List<String> full(Collection<String> names) {
        return names.stream().filter(name -> !witnesses.contains(name)).toList();
    }

    List<String> groupsOf(String name) {
        return voters.keySet().stream().filter(group -> voters.get(group).contains(name)).toList();
    }

    /** Returns the hosts that vote in one of the node's groups, apart from the node itself. */
    List<String> partnersOf(String name) {
        return groupsOf(name).stream()
                .flatMap(group -> voters.get(group).stream())
                .filter(other -> !other.equals(name))
                .distinct()
                .toList();
    }

    /** Returns a full replica on a healthy host. */
    RaftGroup replica(String group) {
        return servingReplicas(group).get(0);
    }

    private List<RaftGroup> servingReplicas(String group) {
        return full(voters.get(group)).stream()
                .filter(readiness::isHealthy)
                .map(name -> host(name).group(group))
                .filter(replica -> !sharded || replica != null) // it is moving
                .toList();
    }

    void start(String name) throws IOException {
        peers.add(name);
        node(name).start(peers, witnesses, OPTIONS);
    }

    void stop(String name) throws IOException {
        expectUnready(name);
        node(name).stop();
    }

    /** Kills the host and erases its disk, including its stores. */
    void destroy(String name) throws IOException {
        expectUnready(name);
        node(name).kill();
        node(name).wipe();
    }

    /** Stops watching a host and writing through it, and lets its groups elect other leaders. */
    void expectUnready(String name) {
        readiness.remove(name);
        groupsOf(name).forEach(readiness::allowElection);
    }

    /** Records that a node leaves a group, whose leader it may be. */
    void expectRemoval(String group, String name) {
        voters.get(group).remove(name);
        expectElection(group);
    }

    void expectElection(String group) {
        readiness.allowElection(group);
    }

    /** Waits until a host has its groups and is ready. From then on it must stay ready. */
    void awaitReady(String name) {
        RaftHost host = host(name);
        eventually(
                () -> {
                    assertThat(host.groups().stream().map(group -> group.id().name()))
                            .as("groups of %s", name)
                            .containsAll(groupsOf(name));
                    assertThat(host.health().pending()).as("pending on %s", name).isEmpty();
                    assertThat(host.health().notReady()).as("%s is not ready", name).isEmpty();
                });
        readiness.add(name, host);
    }

    /** Returns whether a host is ready at any tick of the given time, and then stops waiting. */
    boolean becomesReady(String name, Duration time) {
        for (long left = time.dividedBy(TICK); left > 0; left--) {
            if (host(name).health().isReady()) {
                return true;
            }
            pass(TICK);
        }
        return false;
    }

    /** Gets a write acknowledged in every group. */
    void write() {
        voters.keySet().forEach(this::write);
    }

    void write(String group) {
        write(() -> replica(group));
    }

    /** Gets a write acknowledged through a replica whose host need not be healthy. */
    void write(Supplier<RaftGroup> replica) {
        for (int attempt = 1;
                join(writes.send(replica.get())) != Writes.Outcome.ACKNOWLEDGED;
                attempt++) {
            assertThat(attempt)
                    .as("failed writes to group %s", replica.get().id())
                    .isLessThan(WRITE_ATTEMPTS);
        }
    }

    /** Compacts the logs, so that a new or returning replica needs a snapshot. */
    void compact() {
        for (String group : voters.keySet()) {
            servingReplicas(group).forEach(replica -> join(replica.snapshot()));
        }
    }

    /** Checks that all hosts are ready and have no findings, and each group's voters and data. */
    void checkHealthy() {
        running().forEach(this::awaitReady);
        write();
        voters.keySet().forEach(group -> eventually(() -> checkVoters(group)));
        if (sharded) {
            eventually(() -> Placement.check(this));
        }
        checkData();
        checkFindings(List.of());
    }

    private void checkVoters(String group) {
        for (String name : voters.get(group)) {
            Configuration known = host(name).group(group).members();
            assertThat(known).as("members of %s on %s", group, name).isNotNull();
            Membership members = known.membership();
            assertThat(known.committed() && !members.isJoint()).as("%s is final", known).isTrue();
            assertThat(members.learners()).as("learners of %s", group).isEmpty();
            assertThat(members.voters())
                    .allMatch(each -> each.isWitness() == witnesses.contains(each.node().value()))
                    .map(each -> each.node().value())
                    .as("voters of %s on %s", group, name)
                    .containsExactlyInAnyOrderElementsOf(voters.get(group));
        }
    }

    /** Checks that every healthy full replica has applied each acknowledged write once. */
    void checkData() {
        loaded = false;
        await("all calls end", writes::haveEnded);
        assertThat(writes.wrongAnswers()).as("wrong answers").isEmpty();
        for (String group : voters.keySet()) {
            for (RaftGroup replica : servingReplicas(group)) {
                writes.check(
                        group,
                        replica.status().node().value(),
                        join(replica.typed(Application.CODECS).read(new ReadAll())));
            }
        }
        loaded = machines.isSimulated();
    }

    /** Waits until the running hosts report these alarms and no others. */
    void checkFindings(List<Alarm> expected) {
        eventually(
                () ->
                        running()
                                .forEach(
                                        name ->
                                                Alarm.check(
                                                        name, host(name).findings(), expected)));
    }

    /** Returns the alarms that are true while one voter is down. */
    List<Alarm> alarmsWithout(String name) {
        List<Alarm> alarms = new ArrayList<>(alarmsWithoutVoteOf(name));
        alarms.add(Alarm.on(partnersOf(name), "nodes", "no connection to the member " + name));
        return alarms;
    }

    /** Returns the alarms that are true while one voter does not store entries. */
    List<Alarm> alarmsWithoutVoteOf(String name) {
        return witnesses.isEmpty() || witnesses.contains(name)
                ? List.of()
                : List.of(
                        Alarm.on(full(partnersOf(name)), "voters", "commits depend on a witness"));
    }

    static List<Alarm> and(List<Alarm> some, Alarm... more) {
        return Stream.concat(some.stream(), Stream.of(more)).toList();
    }

    <T> T join(CompletableFuture<T> future) {
        await("a call completes", future::isDone);
        return future.join();
    }

    void await(String what, BooleanSupplier done) {
        if (!waitUntil(done, TIMEOUT)) {
            fail("timed out waiting until %s%s", what, this);
        }
    }

    void pass(Duration time) {
        boolean unusedNever = waitUntil(() -> false, time);
    }

    /**
     * Repeats assertions until they pass. They must not wait, or they could hide a failed check.
     */
    void eventually(Runnable assertions) {
        long deadline = ticks + TIMEOUT.dividedBy(TICK);
        while (true) {
            try {
                assertions.run();
                return;
            } catch (AssertionError e) {
                if (ticks > deadline) {
                    throw e;
                }
            }
            pass(POLL);
        }
    }

    private boolean waitUntil(BooleanSupplier done, Duration timeout) {
        for (long left = timeout.dividedBy(TICK); left > 0; left--) {
            if (machines.waitUntil(done, TICK)) {
                return true;
            }
            readiness.check(TICK);
            if (++ticks % TICKS_PER_WRITE == 0 && loaded) {
                sendWrite(ticks / TICKS_PER_WRITE);
            }
        }
        return false;
    }

    /** Takes the groups in turn, and each group's replicas. */
    private void sendWrite(int turn) {
        List<String> groups = List.copyOf(voters.keySet());
        List<RaftGroup> replicas = servingReplicas(groups.get(turn % groups.size()));
        if (!replicas.isEmpty()) {
            var unused = writes.send(replicas.get(turn / groups.size() % replicas.size()));
        }
    }

    @Override
    public void close() throws IOException {
        for (String name : running()) {
            node(name).kill();
        }
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (String name : running()) {
            text.append('\n').append(name).append(": ").append(host(name).health());
            host(name).groups().forEach(g -> text.append("\n  " + g.id() + " " + g.status()));
        }
        return text.toString();
    }
}
