package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.Finding;
import dev.lockstep.raft.admin.api.NodeInfo;
import dev.lockstep.raft.admin.cluster.ClusterSurvey;
import dev.lockstep.raft.admin.cluster.ClusterView;
import dev.lockstep.raft.admin.cluster.PeerClient;
import dev.lockstep.raft.admin.doctor.Cause;
import dev.lockstep.raft.admin.doctor.Causes;
import dev.lockstep.raft.admin.doctor.ClusterChecks;
import dev.lockstep.raft.admin.doctor.ClusterFacts;
import dev.lockstep.raft.admin.doctor.Comparisons;
import dev.lockstep.raft.admin.doctor.Findings;
import dev.lockstep.raft.admin.doctor.NodeFacts;
import dev.lockstep.raft.admin.doctor.NodeFindings;
import dev.lockstep.raft.model.HostFinding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Compares the nodes, and merges the result with each node's own findings. */
final class Doctor {
    private final ClusterSurvey survey;
    private final Supplier<CompletableFuture<ClusterView>> status;
    private final Supplier<NodeFacts> local;
    private final Comparisons comparisons;
    private final Executor executor;

    /** A {@link Diagnosis} with a further field. That record is released, and so cannot grow. */
    record Result(String cluster, String node, List<Finding> findings, List<Cause> causes) {}

    Doctor(
            ClusterSurvey survey,
            Supplier<CompletableFuture<ClusterView>> status,
            Supplier<NodeFacts> local,
            Comparisons comparisons,
            Executor executor) {
        this.survey = survey;
        this.status = status;
        this.local = local;
        this.comparisons = comparisons;
        this.executor = executor;
    }

    CompletableFuture<Result> diagnose() {
        return status.get().thenComposeAsync(this::diagnose, executor);
    }

    private CompletableFuture<Result> diagnose(ClusterView view) {
        ClusterInfo cluster = view.info();
        Map<String, CompletableFuture<List<HostFinding>>> own = new TreeMap<>();
        for (ClusterNode node : cluster.nodes()) {
            NodeInfo info = node.info();
            if (info != null) {
                own.put(node.node(), findings(info));
            }
        }
        return facts(cluster)
                .thenCombineAsync(
                        CompletableFuture.allOf(own.values().toArray(CompletableFuture<?>[]::new)),
                        (facts, unused) -> {
                            Findings all = ClusterChecks.run(facts);
                            comparisons.update(all.toHostFindings());
                            own.forEach((node, list) -> addAll(all, node, list.join()));
                            facts.missing()
                                    .forEach(
                                            (node, why) -> {
                                                if (!own.containsKey(node)) {
                                                    addAll(all, node, NodeFindings.unknown(why));
                                                }
                                            });
                            List<Finding> findings = all.toList();
                            return new Result(
                                    cluster.cluster(),
                                    cluster.node(),
                                    findings,
                                    Causes.of(view, findings));
                        },
                        executor);
    }

    private static void addAll(Findings all, String node, List<HostFinding> findings) {
        findings.forEach(each -> all.add(node, each));
    }

    private CompletableFuture<List<HostFinding>> findings(NodeInfo info) {
        if (info.findings() != null) {
            return CompletableFuture.completedFuture(info.findings());
        } else if (info.version() == null) { // from before the doctor
            return CompletableFuture.completedFuture(NodeFindings.ofOlder(info, null));
        }
        return survey.ask(info.node(), Diagnosis.PATH, "", Diagnosis.class)
                .handle((diagnosis, failure) -> NodeFindings.ofOlder(info, diagnosis));
    }

    private CompletableFuture<ClusterFacts> facts(ClusterInfo cluster) {
        Map<String, ClusterFacts.Sample> samples = new ConcurrentHashMap<>();
        Map<String, String> missing = new ConcurrentHashMap<>();
        Map<String, String> versions = new HashMap<>();
        Map<String, String> unreliable = new HashMap<>();
        Set<String> silent = new TreeSet<>(cluster.unaskedNodes());
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (ClusterNode node : cluster.nodes()) {
            String name = node.node();
            NodeInfo info = node.info();
            if (info == null) {
                missing.put(
                        name,
                        "it cannot be asked: "
                                + Objects.requireNonNullElse(node.error(), "it is down"));
                continue;
            }
            if (node.error() != null) {
                unreliable.put(name, node.error());
            }
            versions.put(name, Objects.requireNonNullElse(info.version(), ClusterFacts.OLDER));
            if (info.version() == null) {
                missing.put(name, ClusterFacts.OLDER_REASON);
            } else {
                calls.add(
                        sample(name, name.equals(cluster.node()))
                                .handle(
                                        (sample, failure) ->
                                                failure == null
                                                        ? samples.put(name, sample)
                                                        : missing.put(
                                                                name,
                                                                "it sent no facts: "
                                                                        + PeerClient.describe(
                                                                                failure))));
            }
        }
        silent.forEach(name -> missing.putIfAbsent(name, "it cannot be asked"));
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        unused ->
                                new ClusterFacts(
                                        samples,
                                        missing,
                                        silent,
                                        versions,
                                        unreliable,
                                        cluster.unavailableGroups()));
    }

    private CompletableFuture<ClusterFacts.Sample> sample(String node, boolean self) {
        if (self) {
            return CompletableFuture.supplyAsync(local, executor)
                    .thenApply(
                            facts ->
                                    new ClusterFacts.Sample(
                                            facts, facts.receivedMillis(), facts.sentMillis()));
        }
        long askedMillis = System.currentTimeMillis();
        return survey.ask(node, NodeFacts.PATH, "", NodeFacts.class)
                .thenApply(
                        facts ->
                                new ClusterFacts.Sample(
                                        facts, askedMillis, System.currentTimeMillis()));
    }
}
