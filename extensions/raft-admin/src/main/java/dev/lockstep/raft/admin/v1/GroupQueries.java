package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.GroupPage;
import dev.lockstep.raft.admin.cluster.ClusterSurvey;
import dev.lockstep.raft.admin.cluster.PeerClient;
import dev.lockstep.raft.admin.local.Descriptions;
import dev.lockstep.raft.admin.local.NodeReporter;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists and describes groups, asking another node where that one knows more. */
final class GroupQueries {
    static final String PAGE_PATH = "/v1/groups";
    static final String DETAIL_PATH = "/v1/group";
    private static final String STORED = "stored";

    private final RaftHost host;
    private final ClusterSurvey survey;

    GroupQueries(RaftHost host, ClusterSurvey survey) {
        this.host = host;
        this.survey = survey;
    }

    /** Validates a group's name, which defaults to that of the host's only group. */
    static String groupName(RaftHost host, @Nullable String name) {
        if (name != null) {
            return ApiException.validated(() -> GroupId.of(name).name());
        }
        List<RaftGroup> groups = host.groups();
        if (groups.size() != 1) {
            throw ApiException.badRequest(
                    "this node has " + groups.size() + " groups; specify the group");
        }
        return groups.get(0).id().name();
    }

    static ApiException noSuchGroup(String name) {
        return ApiException.notDone(
                404,
                "NO_SUCH_GROUP",
                "group " + name + " is not open on any node that responded; check the name",
                null);
    }

    CompletableFuture<GroupPage> page(Function<String, @Nullable String> query) {
        String filter =
                Objects.requireNonNullElse(query.apply("filter"), "").toLowerCase(Locale.ROOT);
        String state = Objects.requireNonNullElse(query.apply("state"), "all");
        Predicate<GroupStatus> inState = inState(state);
        String order = Objects.requireNonNullElse(query.apply("order"), "name");
        Comparator<GroupStatus> ranking = ranking(order);
        int offset = Parameters.number("offset", query.apply("offset"), 0, 0, Integer.MAX_VALUE);
        int limit = Parameters.limit(query.apply("limit"));
        String node = query.apply("node");
        if (node != null
                && !ApiException.validated(() -> NodeId.of(node)).equals(host.identity().node())) {
            return ask(
                    node,
                    PAGE_PATH,
                    "&state="
                            + state
                            + "&order="
                            + order
                            + "&offset="
                            + offset
                            + "&limit="
                            + limit
                            + "&filter="
                            + URLEncoder.encode(filter, StandardCharsets.UTF_8),
                    GroupPage.class);
        }
        Set<String> closed = new TreeSet<>(state.equals(STORED) ? closedGroups(filter) : List.of());
        Map<String, GroupStatus> matches = new TreeMap<>();
        for (RaftGroup group : host.groups()) {
            String name = group.id().name();
            GroupStatus status = group.status();
            if (name.toLowerCase(Locale.ROOT).contains(filter) && inState.test(status)) {
                matches.put(name, status);
            }
        }
        if (state.equals(STORED)) {
            // Read before and after the open groups, so that one that opens or closes is listed.
            closed.addAll(closedGroups(filter));
            closed.removeAll(matches.keySet());
        }
        Stream<String> open =
                matches.entrySet().stream()
                        .sorted(Map.Entry.comparingByValue(ranking))
                        .map(Map.Entry::getKey);
        Stream<String> names = Stream.concat(open, closed.stream());
        if (order.equals("name")) {
            names = names.sorted();
        }
        return CompletableFuture.completedFuture(
                new GroupPage(
                        matches.size() + closed.size(),
                        offset,
                        names.skip(offset)
                                .limit(limit)
                                .map(name -> describe(name, matches.get(name)))
                                .toList()));
    }

    private List<String> closedGroups(String filter) {
        return host.unopened().stream()
                .map(stored -> stored.group().name())
                .filter(name -> name.toLowerCase(Locale.ROOT).contains(filter))
                .toList();
    }

    private GroupInfo describe(String group, @Nullable GroupStatus status) {
        if (status != null) {
            return Descriptions.group(group, status);
        }
        String node = host.identity().node().toString();
        return new GroupInfo(group, node, "CLOSED", 0, null, 0, 0, 0, 0, null, null);
    }

    /** Describes a group. A peer's request is never passed on, so requests cannot loop. */
    CompletableFuture<GroupDetail> detail(@Nullable String requested, boolean fromPeer) {
        String name = groupName(host, requested);
        RaftGroup group = host.group(name);
        if (fromPeer) {
            return localDetail(name);
        }
        NodeId leader = group == null ? null : group.status().leader();
        CompletableFuture<List<String>> nodes =
                leader == null
                        ? survey.locate(name, group != null)
                        : CompletableFuture.completedFuture(List.of(leader.toString()));
        return nodes.thenCompose(
                found -> {
                    if (found.isEmpty() || found.get(0).equals(host.identity().node().toString())) {
                        return localDetail(name);
                    }
                    CompletableFuture<GroupDetail> remote =
                            ask(found.get(0), DETAIL_PATH, "&name=" + name, GroupDetail.class);
                    // The response names the replica that it describes, so the caller sees the
                    // fallback.
                    return group == null
                            ? remote
                            : remote.exceptionallyCompose(failure -> localDetail(name));
                });
    }

    private CompletableFuture<GroupDetail> localDetail(String name) {
        RaftGroup group = host.group(name);
        if (group == null) {
            throw noSuchGroup(name);
        }
        return NodeReporter.reportOrStatus(group)
                .thenApply(report -> Descriptions.detail(name, report));
    }

    private <T> CompletableFuture<T> ask(String node, String path, String query, Class<T> type) {
        return survey.ask(node, path, query, type)
                .exceptionally(
                        failure -> {
                            throw ApiException.notDone(
                                    502,
                                    "PEER_UNAVAILABLE",
                                    "node "
                                            + node
                                            + " cannot be asked: "
                                            + PeerClient.describe(failure),
                                    null);
                        });
    }

    /** Groups of equal rank stay sorted by name. */
    private Comparator<GroupStatus> ranking(String order) {
        return switch (order) {
            case "name" -> Comparator.comparingInt(unused -> 0);
            case "problems" ->
                    Comparator.comparing((GroupStatus status) -> status.fault() == null)
                            .thenComparing(status -> status.leader() != null)
                            .thenComparing(inState("problem").negate()::test);
            default -> throw ApiException.badRequest("order must be name or problems: " + order);
        };
    }

    private Predicate<GroupStatus> inState(String state) {
        return switch (state) {
            case "all", STORED -> status -> true;
            case "leader" -> status -> status.role() == Role.LEADER;
            case "follower" -> status -> status.role() == Role.FOLLOWER;
            case "problem" -> {
                Set<NodeId> reachable = new HashSet<>(host.status().connectedPeers());
                reachable.add(host.identity().node());
                yield status -> hasProblem(status, reachable);
            }
            default ->
                    throw ApiException.badRequest(
                            "state must be all, leader, follower, problem or stored: " + state);
        };
    }

    private static boolean hasProblem(GroupStatus status, Set<NodeId> reachable) {
        Configuration configuration = status.configuration();
        return status.fault() != null
                || status.diskFull() != null
                || status.leader() == null
                || configuration == null
                || configuration.membership().replicas().stream()
                        .anyMatch(member -> !reachable.contains(member.node()));
    }
}
