package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.ResetRequest;
import dev.lockstep.raft.admin.cluster.ClusterSurvey;
import dev.lockstep.raft.admin.cluster.PeerClient;
import dev.lockstep.raft.admin.local.Descriptions;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Resets this node's replicas, if a healthy quorum of other voters holds the leader's log.
 *
 * <p>A node marks its own reset before it asks the others, and a marked node does not count. Two
 * concurrent resets therefore cannot each rely on the other's replica.
 */
final class ReplicaResets {
    /** The parameter with which a peer asks about a group in order to reset its own replica. */
    static final String PARAMETER = "reset";

    /** The checks that a lagging voter gets within a proposal timeout, at doubling intervals. */
    private static final int ROUNDS = 8;

    private final RaftHost host;
    private final ClusterSurvey survey;
    private final String self;
    private final Set<String> inProgress = ConcurrentHashMap.newKeySet();

    ReplicaResets(RaftHost host, ClusterSurvey survey) {
        this.host = host;
        this.survey = survey;
        this.self = host.identity().node().toString();
    }

    /** Refuses a peer that would rely on a replica that is being reset. */
    void requireNone(@Nullable String group) {
        if (group != null && inProgress.contains(group)) {
            throw refused("another reset is in progress");
        }
    }

    CompletableFuture<GroupInfo> reset(ResetRequest request) {
        String name = GroupQueries.groupName(host, request.group());
        RaftGroup group = host.group(name);
        if (group == null) {
            throw refused("group " + name + " is not open there");
        }
        requireRepairable(group.status(), request);
        if (!inProgress.add(name)) {
            throw refused("another reset is in progress");
        }
        // The first check avoids isolating a replica that the quorum needs.
        return survey.locate(name, true)
                .thenCompose(
                        leaders -> {
                            if (leaders.isEmpty()) {
                                throw refused(
                                        "no leader responds, so its peers may have no quorum; run 'lockstep status'");
                            }
                            String leader = leaders.get(0);
                            if (leader.equals(self)) {
                                throw refused(
                                        "it leads; run 'lockstep transfer --group "
                                                + group
                                                + "' first");
                            }
                            return check(group, leader)
                                    .thenCompose(
                                            passed -> host.reset(name, () -> check(group, leader)));
                        })
                .whenComplete((done, failure) -> inProgress.remove(name))
                .thenApply(done -> Descriptions.group(name, group.status()));
    }

    private void requireRepairable(GroupStatus status, ResetRequest request) {
        Fault fault = status.diskFull() == null ? status.fault() : status.diskFull();
        if (fault == null) {
            return;
        }
        switch (fault.code()) {
            case DISK_FULL, STORAGE_FAILED, JVM_ERROR, LOG_REVERTED, WRONG_PEER, WRONG_DIRECTORY ->
                    throw refused("a reset does not repair " + fault);
            case FOUNDING_MISMATCH -> {
                if (!request.discardHistory()) {
                    throw refused(
                            "it belongs to another history of the group, and may"
                                    + " hold writes that its peers lack; use"
                                    + " --discard-history to delete them");
                }
            }
            default -> {}
        }
    }

    private CompletableFuture<Void> check(RaftGroup group, String leader) {
        return ask(leader, group)
                .exceptionally(
                        failure -> {
                            throw refused(
                                    "the leader "
                                            + leader
                                            + " cannot be asked: "
                                            + PeerClient.describe(failure));
                        })
                .thenCompose(
                        detail -> {
                            GroupInfo status = detail.status();
                            Members members = status.members();
                            if (!status.role().equals("LEADER")
                                    || members == null
                                    || !members.committed()
                                    || !members.outgoing().isEmpty()) {
                                throw refused(ResetQuorum.CHANGING);
                            }
                            if (!members.voters().contains(self)
                                    && !members.learners().contains(self)) {
                                throw refused(
                                        "it is not a member; see 'lockstep members list --group "
                                                + group
                                                + "'");
                            }
                            return awaitQuorum(group, status, members.voters(), ROUNDS);
                        });
    }

    /** Waits until enough other voters have synced the log that the leader had at the start. */
    private CompletableFuture<Void> awaitQuorum(
            RaftGroup group, GroupInfo start, List<String> voters, int roundsLeft) {
        ResetQuorum quorum = new ResetQuorum(start, voters.size());
        CompletableFuture<?>[] calls =
                voters.stream()
                        .filter(voter -> !voter.equals(self))
                        .map(voter -> quorum.add(voter, ask(voter, group)))
                        .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(calls)
                .thenCompose(
                        asked -> {
                            String problem = quorum.problem();
                            if (problem == null) {
                                return CompletableFuture.completedFuture(null);
                            }
                            if (roundsLeft == 0 || !quorum.mayCatchUp()) {
                                throw refused(problem);
                            }
                            long pauseNanos = group.callTimeout().toNanos() >> roundsLeft;
                            return new CompletableFuture<Boolean>()
                                    .completeOnTimeout(true, pauseNanos, TimeUnit.NANOSECONDS)
                                    .thenCompose(
                                            paused ->
                                                    awaitQuorum(
                                                            group, start, voters, roundsLeft - 1));
                        });
    }

    private CompletableFuture<GroupDetail> ask(String node, RaftGroup group) {
        return survey.ask(
                node,
                GroupQueries.DETAIL_PATH,
                "&name=" + group.id().name() + "&" + PARAMETER + "=true",
                GroupDetail.class);
    }

    private ApiException refused(String cause) {
        return ApiException.notDone(
                409, "REFUSED", "the replica on " + self + " was not reset: " + cause, null);
    }
}
