package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.ClusterNode;
import dev.lockstep.raft.admin.api.Diagnosis;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.NodeInfo;
import dev.lockstep.raft.admin.cluster.ClusterSurvey;
import dev.lockstep.raft.admin.cluster.NodeReport;
import dev.lockstep.raft.admin.cluster.PeerClient;
import dev.lockstep.raft.admin.cluster.ReplicaState;
import dev.lockstep.raft.admin.doctor.Checks;
import dev.lockstep.raft.admin.doctor.ClusterFacts;
import dev.lockstep.raft.admin.doctor.NodeFacts;
import dev.lockstep.raft.admin.local.FactsCollector;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** Gathers the facts of all nodes and runs the checks on them. */
final class Doctor {
    private final ClusterSurvey survey;
    private final FactsCollector local;
    private final Executor executor;

    Doctor(ClusterSurvey survey, FactsCollector local, Executor executor) {
        this.survey = survey;
        this.local = local;
        this.executor = executor;
    }

    CompletableFuture<Diagnosis> diagnose() {
        return survey.current().thenCompose(this::diagnose);
    }

    private CompletableFuture<Diagnosis> diagnose(ClusterSurvey.Survey found) {
        ClusterInfo cluster = found.info();
        Map<String, ClusterFacts.Sample> samples = new ConcurrentHashMap<>();
        Map<String, String> missing = new ConcurrentHashMap<>();
        Map<String, String> versions = new HashMap<>();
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
            } else if (info.version() == null) {
                versions.put(name, ClusterFacts.OLDER);
                missing.put(name, "it runs an older release, which does not report this");
            } else {
                versions.put(name, info.version());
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
                .thenApplyAsync(
                        unused -> {
                            Map<String, List<String>> voters = voters(found.reports().values());
                            int unknown =
                                    Math.max(0, cluster.groups() - voters.size())
                                            + cluster.closedGroups()
                                            + cluster.unreportedGroups().size();
                            return new Diagnosis(
                                    cluster.cluster(),
                                    cluster.node(),
                                    Checks.run(
                                            new ClusterFacts(
                                                    samples, missing, silent, versions, voters,
                                                    unknown)));
                        },
                        executor);
    }

    private CompletableFuture<ClusterFacts.Sample> sample(String node, boolean self) {
        if (self) {
            return local.collect()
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

    /** Believes the replica with the highest term, and among those the leader. */
    private static Map<String, List<String>> voters(Collection<NodeReport> reports) {
        Map<String, Long> ranks = new HashMap<>();
        Map<String, Members> latest = new HashMap<>();
        for (NodeReport report : reports) {
            for (NodeReport.Replicas replicas : report.replicas()) {
                ReplicaState state = replicas.state();
                Members members = state.members();
                long rank =
                        2 * state.term() + (report.info().node().equals(state.leader()) ? 1 : 0);
                for (String group : replicas.groups()) {
                    if (members != null && rank > ranks.getOrDefault(group, -1L)) {
                        ranks.put(group, rank);
                        latest.put(group, members);
                    }
                }
            }
        }
        Map<String, List<String>> voters = new HashMap<>();
        latest.forEach(
                (group, members) -> {
                    if (members.outgoing().isEmpty() && !members.voters().isEmpty()) {
                        voters.put(group, members.voters());
                    }
                });
        return voters;
    }
}
