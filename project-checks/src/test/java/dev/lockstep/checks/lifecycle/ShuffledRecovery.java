package dev.lockstep.checks.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;

/**
 * Loses two of four hosts, and takes the runbook's steps in a seeded order. Afterwards it only
 * drops the replicas whose faults ask for that, and sets the list again. Odd seeds lose the
 * directory's quorum too.
 */
final class ShuffledRecovery {
    private static final String NEW_HOST = "n6";

    /** Lets the hosts react to a step. The outcome must not depend on how far they get. */
    private static final Duration PAUSE = Duration.ofMillis(1500);

    private final Site site;
    private final RealMachines machines;
    private final int seed;
    private final List<String> hosts = new ArrayList<>();
    private int retired;

    private interface Step {
        void take() throws IOException;
    }

    ShuffledRecovery(Site site, RealMachines machines, int seed) {
        this.site = site;
        this.machines = machines;
        this.seed = seed;
    }

    void run() throws IOException {
        Map<String, Step> steps = loseTwoHosts();
        List<String> order = new ArrayList<>(steps.keySet());
        Collections.shuffle(order, new Random(new SplittableRandom(seed).nextLong()));
        try {
            for (String step : order) {
                steps.get(step).take();
                site.pass(PAUSE);
            }
            followAdvice();
        } catch (AssertionError e) {
            throw new AssertionError("seed " + seed + " took the steps " + order + site, e);
        }
    }

    private Map<String, Step> loseTwoHosts() throws IOException {
        List<String> voters =
                Placement.names(site.node("n1").shards().status().directory().voters());
        String learner =
                site.running().stream()
                        .filter(node -> !voters.contains(node))
                        .findFirst()
                        .orElseThrow();
        boolean losesDirectory = seed % 2 == 1;
        List<String> lost = List.of(voters.get(0), losesDirectory ? voters.get(1) : learner);
        site.running().forEach(site::expectUnready);
        for (String node : lost) {
            site.destroy(node);
            site.peers.remove(node);
        }
        Map<String, Step> steps = new LinkedHashMap<>();
        for (String node : site.running()) {
            for (String group : site.groupsOf(node)) {
                if (site.voters.get(group).containsAll(lost)) {
                    steps.put("recover " + group, () -> recover(node, group));
                }
            }
        }
        if (losesDirectory) {
            steps.put("recover the directory", () -> recover(voters.get(2), Placement.DIRECTORY));
            steps.put("drop the directory", () -> drop(learner, Placement.DIRECTORY));
        }
        steps.put("set the list", this::trySetHosts);
        steps.put("add a host and set the list", this::addHost);
        site.voters.values().forEach(each -> each.removeAll(lost));
        hosts.addAll(site.running());
        hosts.add(NEW_HOST);
        return steps;
    }

    private void addHost() throws IOException {
        site.start(NEW_HOST);
        site.pass(PAUSE);
        trySetHosts();
    }

    /** Without a directory a list only times out, so the status must name the next step. */
    private void trySetHosts() {
        site.eventually(
                () -> {
                    if (site.running().stream().noneMatch(this::followsDirectory)) {
                        machines.lockstep("shards status").exits(1, "NO_DIRECTORY", "recover");
                        return;
                    }
                    Shards shards =
                            site.node(
                                            site.running().stream()
                                                    .filter(this::followsDirectory)
                                                    .findFirst()
                                                    .orElse(hosts.get(0)))
                                    .shards();
                    Throwable refusal =
                            shards.setHosts(hosts).handle((plan, cause) -> cause).join();
                    if (refusal != null) {
                        assertThat(refusal).hasMessageContaining("Start it first");
                    }
                });
    }

    private boolean followsDirectory(String node) {
        return site.node(node).shards().status().current();
    }

    private void recover(String node, String group) throws IOException {
        site.stop(node);
        Path directory = machines.directory(node);
        Path old = Files.move(directory, directory.resolveSibling("retired-" + retired++));
        machines.lockstep(
                        "storage recover-group --yes --index-floor 1000 --group " + group,
                        old,
                        "--into",
                        directory)
                .exits(0);
        site.start(node);
    }

    private void drop(String node, String group) throws IOException {
        site.stop(node);
        machines.lockstep("storage drop-group --yes --group " + group, machines.directory(node))
                .exits(0);
        site.start(node);
    }

    private boolean runsOneHistoryOfEachGroup() {
        Map<String, UUID> histories = new HashMap<>();
        for (String node : hosts) {
            for (RaftGroup group : site.host(node).groups()) {
                UUID own = group.history().orElse(null);
                if (group.status().role() != Role.HALTED
                        && (own == null
                                || !own.equals(
                                        histories.computeIfAbsent(
                                                group.id().name(), name -> own)))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Only a replica with entries may need the operator. Empty ones must replace themselves. */
    private void followAdvice() throws IOException {
        site.await("the former histories have halted", this::runsOneHistoryOfEachGroup);
        for (String node : hosts) {
            for (RaftGroup group : site.host(node).groups()) {
                GroupStatus status = group.status();
                if (status.role() == Role.HALTED
                        && (status.lastIndex() > 0 || status.configuration() == null)) {
                    assertThat(status.fault().message()).contains("drop-group");
                    drop(node, group.id().name());
                }
            }
        }
        ShardsRecoveryTest.setHosts(site, machines, hosts);
    }
}
