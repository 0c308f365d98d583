package dev.lockstep.raft.shards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.Backup;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Writes to a simulated set while a test injects faults, and then checks where it ends up. */
final class Scenario {
    final SimulatedHosts hosts;
    final SeededRandom random;
    private final Path backups;
    private final List<Set<Long>> acknowledged = new ArrayList<>();
    private final List<CompletableFuture<ShardPlan>> requests = new ArrayList<>();
    private long lastValue;
    private boolean writing = true;

    /** Founds the set on three hosts, and starts the others. */
    Scenario(long seed, int count, int nodes, Path backups) {
        this.backups = backups;
        hosts = new SimulatedHosts(seed, count);
        random = hosts.time.random().fork("scenario");
        hosts.options =
                RaftOptions.defaults()
                        .with()
                        .sleepAfter(Duration.ofSeconds(random.nextBoolean() ? 2 : 0))
                        .build();
        hosts.found(3).add(4, nodes);
        IntStream.range(0, count).forEach(shard -> acknowledged.add(new HashSet<>()));
        write();
    }

    /** Pauses now and then, so that moves also meet quiescent groups. */
    private void write() {
        int shard = random.nextInt(hosts.count);
        RaftGroup leader = hosts.leader(shard);
        Set<Long> values = acknowledged.get(shard);
        long value = ++lastValue;
        if (leader != null) {
            var unusedWrite = leader.propose(Payload.of(value)).thenRun(() -> values.add(value));
            if (random.chance(0.05)) { // later replicas then need a snapshot
                var unusedSnapshot = leader.snapshot();
            }
        }
        read(shard, Set.copyOf(values));
        if (writing) {
            long millis = random.chance(0.02) ? 4000 : random.nextInt(100);
            hosts.time.after(TimeUnit.MILLISECONDS.toNanos(millis), "write", this::write);
        }
    }

    /** Reads on any host with a replica, including one that is arriving or has left. */
    private void read(int shard, Set<Long> expected) {
        String node = hosts.all().get((int) (lastValue % hosts.all().size()));
        String name = hosts.groupName(shard);
        RaftGroup replica = hosts.isRunning(node) ? hosts.host(node).group(name) : null;
        if (replica != null) {
            var unused =
                    replica.read(Payload.EMPTY)
                            .thenAccept(
                                    response -> {
                                        if (!Set.copyOf(Tally.parse(response))
                                                .containsAll(expected)) {
                                            hosts.time.fail(
                                                    new AssertionError(
                                                            "stale read of "
                                                                    + name
                                                                    + " on "
                                                                    + node));
                                        }
                                    });
        }
    }

    /** Runs until moves have taken this many more steps. Returns false if they end before. */
    boolean runSteps(int steps) {
        long target = hosts.invariants.steps + steps;
        return hosts.time.runUntil(
                () -> hosts.invariants.steps >= target, TimeUnit.SECONDS.toNanos(4));
    }

    /** Requests a host list, which may be refused or lost. */
    void request(List<String> list) {
        if (!hosts.running().isEmpty()) {
            requests.add(hosts.shards(random.pick(hosts.running())).setHosts(list));
        }
    }

    /** Loses a disk, unless a group could not survive that. Returns whether it did. */
    boolean loseDisk(String node) {
        boolean survives = hosts.invariants.mayLoseDisk(hosts.count + 1);
        if (survives) {
            hosts.wipe(node);
        }
        return survives;
    }

    /** Backs up each group at another instant, and restores onto the given or the same voters. */
    void restore(List<String> voters) throws IOException {
        hosts.heal();
        List<Set<Long>> covered = acknowledged.stream().<Set<Long>>map(HashSet::new).toList();
        List<SimulatedBackup> saved = new ArrayList<>();
        for (int shard = -1; shard < hosts.count; shard++) {
            Backup backup = onLeader(shard, RaftGroup::backup);
            saved.add(SimulatedBackup.save(backup, backups.resolve(hosts.groupName(shard))));
        }
        hosts.restore(saved, voters);
        Collections.copy(acknowledged, covered);
        hosts.heal();
    }

    private <T> T onLeader(int shard, Function<RaftGroup, CompletableFuture<T>> call) {
        return retry(
                "a call on " + hosts.groupName(shard),
                () -> hosts.leader(shard) == null ? null : call.apply(hosts.leader(shard)));
    }

    private <T> T retry(String what, Supplier<CompletableFuture<T>> call) {
        Throwable failure = null;
        for (int attempt = 0; attempt < 300; attempt++) {
            CompletableFuture<T> future = call.get();
            try {
                if (future != null) {
                    return hosts.join(future);
                }
            } catch (CompletionException e) {
                failure = e.getCause();
            }
            hosts.pass(100);
        }
        throw new AssertionError(what + " keeps failing" + hosts, failure);
    }

    /** Ends the faults, sets a last list, and checks the placement and the data. */
    void finish(List<String> list) {
        hosts.heal();
        hosts.pass(100);
        List<NodeId> nodes = Nodes.parse(list);
        hosts.await("all hosts are connected", () -> hosts.all().stream().allMatch(this::seesAll));
        // An open request may take effect after the last one. That of a crashed host never ends.
        boolean unusedDone =
                hosts.time.runUntil(
                        () -> requests.stream().allMatch(CompletableFuture::isDone),
                        TimeUnit.SECONDS.toNanos(15));
        ShardStatus status;
        do { // an earlier request may still be on its way
            ShardPlan unused =
                    retry("setting the hosts", () -> hosts.shards(director()).setHosts(list));
            status = hosts.settle(director());
        } while (!listed(status).equals(nodes));
        writing = false;

        for (ShardStatus.Shard shard : status.shards()) {
            Set<Long> missing = new TreeSet<>(acknowledged.get(shard.number()));
            Payload values = onLeader(shard.number(), leader -> leader.read(Payload.EMPTY));
            Tally.parse(values).forEach(missing::remove);
            assertThat(missing).as("lost writes of " + shard.group()).isEmpty();
        }
        hosts.await("members, leaders and disks are as listed", () -> isPlaced(list));
    }

    private static List<NodeId> listed(ShardStatus status) {
        return status.hosts().stream()
                .filter(ShardStatus.Host::listed)
                .map(ShardStatus.Host::node)
                .toList();
    }

    private boolean seesAll(String node) {
        return hosts.all().stream()
                .allMatch(n -> hosts.host(node).attributes(NodeId.of(n)).containsKey("shards.s"));
    }

    private String director() {
        hosts.await("the directory has a leader", () -> hosts.leader(-1) != null);
        return hosts.leader(-1).status().node().value();
    }

    /** Compares the wanted layout with the replicas themselves, not with their reports. */
    private boolean isPlaced(List<String> list) {
        ShardStatus status = hosts.shards(director()).status();
        Map<String, Set<String>> expected = new TreeMap<>();
        hosts.all().forEach(node -> expected.put(node, new TreeSet<>()));
        for (ShardStatus.Shard shard : status.shards()) {
            RaftGroup leader = hosts.leader(shard.number());
            if (leader == null
                    || !leader.status().node().equals(shard.wantedLeader())
                    || !Nodes.of(leader.members().membership().replicas()).equals(shard.wanted())) {
                return false;
            }
            shard.wanted().forEach(node -> expected.get(node.value()).add(shard.group()));
        }
        IntSummaryStatistics load =
                list.stream().mapToInt(node -> expected.get(node).size()).summaryStatistics();
        return load.getSum() == 3L * hosts.count
                && load.getMax() - load.getMin() <= 1
                && hosts.all().stream()
                        .allMatch(n -> hosts.held(n).equals(expected.get(n)) && hosts.isReady(n));
    }
}
