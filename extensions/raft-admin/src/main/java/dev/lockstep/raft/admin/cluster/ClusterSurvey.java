package dev.lockstep.raft.admin.cluster;

import dev.lockstep.raft.admin.api.ClusterInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.NodeInfo;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.runtime.capability.Releases;
import dev.lockstep.raft.runtime.capability.ReservedAttributes;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Asks all nodes for their reports, in parallel. Thread-safe. */
public final class ClusterSurvey {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration DISCONNECTED_TIMEOUT = Duration.ofMillis(300);

    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)https?://(127\\.[\\d.]+|localhost|\\[(::|(0:){7})1])(:\\d+)?/?");

    private final RaftHost host;
    private final PeerClient client;
    private final Executor executor;
    private final SharedCall<Survey> surveys;
    private volatile Map<String, GroupSafety> knownGroups = Map.of();

    /** Whether the requests tell the peers that this node is terminating. */
    volatile boolean isTerminating;

    /** The reports of the nodes that responded, by node, and the conclusions from them. */
    record Survey(
            Map<String, NodeReport> reports, Map<String, GroupSafety> groups, ClusterView view) {
        ClusterInfo info() {
            return view.info();
        }
    }

    public ClusterSurvey(
            RaftHost host,
            Supplier<CompletableFuture<NodeReport>> local,
            PeerClient client,
            Executor executor) {
        this.host = host;
        this.client = client;
        this.executor = executor;
        this.surveys = new SharedCall<>(() -> local.get().thenCompose(this::survey), executor);
    }

    /** Returns a survey that starts after this call. */
    CompletableFuture<Survey> next() {
        return surveys.get();
    }

    /** Returns the cluster's current state, and the cause of any outage. */
    public CompletableFuture<ClusterView> view() {
        return surveys.get().thenApply(Survey::view);
    }

    /** Finds the nodes that have a group open: the leader first and witnesses last. */
    public CompletableFuture<List<String>> locate(String group, boolean leaderOnly) {
        return surveys.get()
                .thenApply(
                        survey -> {
                            Map<String, ReplicaState> replicas =
                                    ClusterSafety.byGroup(survey.reports())
                                            .getOrDefault(group, Map.of());
                            String leader = GroupSafety.currentLeader(replicas);
                            return replicas.entrySet().stream()
                                    .filter(
                                            replica ->
                                                    !leaderOnly || replica.getKey().equals(leader))
                                    .sorted(
                                            Comparator.comparingInt(
                                                    replica ->
                                                            replica.getKey().equals(leader)
                                                                    ? 0
                                                                    : rank(
                                                                            replica.getKey(),
                                                                            replica.getValue())))
                                    .map(Map.Entry::getKey)
                                    .toList();
                        });
    }

    private static int rank(String node, ReplicaState state) {
        Members members = state.members();
        return members == null || members.witnesses().contains(node) ? 2 : 1;
    }

    /** Returns the base URL that a node has advertised, if any. */
    public @Nullable String endpoint(String node) {
        return ReservedAttributes.get(host.attributes(NodeId.of(node)), ReservedAttributes.ADMIN);
    }

    private @Nullable String zone(String node) {
        return host.zone(NodeId.of(node)).orElse(null);
    }

    /** Returns the value of the {@code for} parameter with which peers address a node. */
    public String addressee(String node) {
        return host.identity().cluster() + "/" + node;
    }

    /** Sends a GET to a node. The query is empty or consists of {@code &name=value} pairs. */
    public <T> CompletableFuture<T> ask(String node, String path, String query, Class<T> type) {
        return ask(node, path, query, type, TIMEOUT);
    }

    private <T> CompletableFuture<T> ask(
            String node, String path, String query, Class<T> type, Duration timeout) {
        String endpoint = endpoint(node);
        // An advertised address, such as a loopback address, may lead to another node, which
        // refuses.
        return endpoint == null
                ? CompletableFuture.failedFuture(new IOException("its admin endpoint is unknown"))
                : client.get(
                        endpoint,
                        linkedAddress(node),
                        path + "?for=" + addressee(node) + query,
                        type,
                        timeout);
    }

    private @Nullable InetAddress linkedAddress(String node) {
        return host.transport() instanceof NettyTransport netty
                ? netty.connectedAddress(NodeId.of(node))
                : null;
    }

    private String describe(String peer, Throwable failure) {
        String endpoint = endpoint(peer);
        InetAddress linked = linkedAddress(peer);
        return endpoint != null
                        && LOOPBACK.matcher(endpoint).matches()
                        && linked != null
                        && !linked.isLoopbackAddress()
                ? "its admin endpoint "
                        + endpoint
                        + " is on loopback, which only its own machine reaches. To have it checked,"
                        + " give admin.listen an address that its peers reach"
                : PeerClient.describe(failure);
    }

    /** The report of a release that is too old lacks fields, and its node is no usable member. */
    private static NodeReport requireSupported(NodeReport report) {
        String release = Objects.requireNonNullElse(report.info().version(), "");
        if (Releases.isTooOld(release)) {
            throw new IllegalStateException(Releases.refusal("it", release).message());
        }
        return report;
    }

    private CompletableFuture<Survey> survey(NodeReport own) {
        NodeInfo self = own.info();
        Set<String> peers = new TreeSet<>(self.connectedPeers());
        for (NodeReport.Replicas replicas : own.replicas()) {
            peers.addAll(replicas.state().voters());
            peers.addAll(replicas.state().learners());
        }
        knownGroups.values().forEach(group -> peers.addAll(group.voters()));
        host.peers().forEach(peer -> peers.add(peer.toString()));
        peers.remove(self.node());
        Map<String, NodeReport> reports = new ConcurrentHashMap<>(Map.of(self.node(), own));
        Map<String, String> errors = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        String query = isTerminating ? "&" + PreStop.TERMINATING + "=" + self.node() : "";
        for (String peer : peers) {
            Duration timeout =
                    self.connectedPeers().contains(peer) ? TIMEOUT : DISCONNECTED_TIMEOUT;
            calls.add(
                    ask(peer, NodeReport.PATH, query, NodeReport.class, timeout)
                            .thenApply(ClusterSurvey::requireSupported)
                            .handle(
                                    (report, failure) ->
                                            failure == null
                                                    ? reports.put(peer, report)
                                                    : errors.put(peer, describe(peer, failure))));
        }
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApplyAsync(
                        unused -> {
                            ClusterSafety safety =
                                    new ClusterSafety(
                                            reports, this::endpoint, this::zone, knownGroups);
                            knownGroups = safety.groups();
                            ClusterInfo info = safety.describe(self.cluster(), self.node(), errors);
                            return new Survey(
                                    reports,
                                    safety.groups(),
                                    new ClusterView(info, safety.outage(info)));
                        },
                        executor);
    }
}
