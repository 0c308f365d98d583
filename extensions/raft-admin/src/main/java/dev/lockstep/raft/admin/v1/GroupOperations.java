package dev.lockstep.raft.admin.v1;

import static dev.lockstep.raft.admin.v1.Parameters.required;

import dev.lockstep.raft.admin.api.MemberStep;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.MembersRequest;
import dev.lockstep.raft.admin.api.SnapshotRequest;
import dev.lockstep.raft.admin.api.SnapshotResult;
import dev.lockstep.raft.admin.api.TransferRequest;
import dev.lockstep.raft.admin.api.TransferResult;
import dev.lockstep.raft.admin.cluster.ClusterSurvey;
import dev.lockstep.raft.admin.local.Descriptions;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Changes or backs up one group. If another node must do it, the error names its endpoint. */
final class GroupOperations {
    private final RaftHost host;
    private final ClusterSurvey survey;
    private final ShardsApi shards;

    GroupOperations(RaftHost host, ClusterSurvey survey, ShardsApi shards) {
        this.host = host;
        this.survey = survey;
        this.shards = shards;
    }

    CompletableFuture<Members> changeMembers(MembersRequest request) {
        MembershipChange change = ApiException.validated(() -> change(request));
        shards.requireUnmanaged(GroupQueries.groupName(host, request.group()));
        return group(request.group())
                .thenCompose(group -> group.changeMembers(change))
                .thenApply(Descriptions::members);
    }

    CompletableFuture<TransferResult> transfer(TransferRequest request) {
        String named = request.target();
        NodeId target = named == null ? null : ApiException.validated(() -> NodeId.of(named));
        return group(request.group())
                .thenCompose(
                        group -> {
                            String name = group.id().name();
                            GroupStatus status = group.status();
                            NodeId leader = status.leader();
                            if (leader == null) {
                                return elsewhere(
                                        name,
                                        true,
                                        ApiException.notDone(
                                                503,
                                                "NO_LEADER",
                                                "this node knows no leader of group " + name,
                                                null));
                            }
                            if (status.role() != Role.LEADER) {
                                throw referral(
                                        ApiException.notDone(
                                                409,
                                                "NOT_LEADER",
                                                "this node does not lead group " + name,
                                                null),
                                        leader.toString());
                            }
                            return group.transferLeadership(target)
                                    .thenApply(next -> new TransferResult(name, next.toString()));
                        });
    }

    CompletableFuture<SnapshotResult> snapshot(SnapshotRequest request) {
        return group(request.group())
                .thenCompose(
                        group ->
                                group.snapshot()
                                        .thenApply(
                                                index ->
                                                        new SnapshotResult(
                                                                group.id().name(),
                                                                host.identity().node().toString(),
                                                                index)));
    }

    /** Returns the local replica of a group, unless it is a witness. */
    CompletableFuture<RaftGroup> fullReplica(@Nullable String requested) {
        return group(requested)
                .thenCompose(
                        group -> {
                            Configuration members = group.members();
                            ReplicaId self =
                                    members == null
                                            ? null
                                            : members.membership().on(host.identity().node());
                            return self != null && self.isWitness()
                                    ? elsewhere(
                                            group.id().name(),
                                            false,
                                            ApiException.notDone(
                                                    409,
                                                    "WITNESS",
                                                    "this node is a witness of group "
                                                            + group.id()
                                                            + " and has no state",
                                                    null))
                                    : CompletableFuture.completedFuture(group);
                        });
    }

    private CompletableFuture<RaftGroup> group(@Nullable String requested) {
        String name = GroupQueries.groupName(host, requested);
        RaftGroup group = host.group(name);
        return group != null
                ? CompletableFuture.completedFuture(group)
                : elsewhere(
                        name,
                        false,
                        ApiException.notDone(
                                404,
                                "NO_SUCH_GROUP",
                                "group " + name + " is not open on this node",
                                null));
    }

    /** Fails with the refusal, and adds a node that can serve the request if there is one. */
    private <T> CompletableFuture<T> elsewhere(
            String group, boolean leaderOnly, ApiException refusal) {
        return survey.locate(group, leaderOnly)
                .thenApply(
                        nodes -> {
                            throw nodes.isEmpty()
                                            || nodes.get(0)
                                                    .equals(host.identity().node().toString())
                                    ? refusal
                                    : referral(refusal, nodes.get(0));
                        });
    }

    private ApiException referral(ApiException refusal, String node) {
        String endpoint = survey.endpoint(node);
        return ApiException.notDone(
                refusal.status(),
                refusal.error().code(),
                refusal.error().message()
                        + "; ask node "
                        + node
                        + (endpoint == null
                                ? ", which advertises no admin endpoint"
                                : " at " + endpoint),
                endpoint);
    }

    private static MembershipChange change(MembersRequest request) {
        List<MembershipChange.Step> steps = new ArrayList<>();
        for (MemberStep step : required("steps", request.steps())) {
            String action = required("action", required("a step", step).action());
            List<MembershipChange.Action> actions = List.of(MembershipChange.Action.values());
            steps.add(
                    new MembershipChange.Step(
                            actions.stream()
                                    .filter(known -> known.name().equalsIgnoreCase(action))
                                    .findFirst()
                                    .orElseThrow(
                                            () ->
                                                    ApiException.badRequest(
                                                            "action must be one of "
                                                                    + actions
                                                                    + ": "
                                                                    + action)),
                            NodeId.of(required("node", step.node()))));
        }
        if (Objects.equals(request.expectedIndex(), MembershipChange.ANY)) {
            throw ApiException.badRequest(
                    "expectedIndex must not be negative; omit it for an unconditional change");
        }
        return new MembershipChange(
                steps, Objects.requireNonNullElse(request.expectedIndex(), MembershipChange.ANY));
    }
}
