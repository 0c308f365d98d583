package dev.lockstep.raft.admin.v1;

import dev.lockstep.raft.admin.api.GroupDetail;
import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.cluster.PeerClient;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Decides from one round of the other voters' reports whether a quorum of them holds the log that
 * the leader had at the start of a reset. Thread-safe.
 */
final class ResetQuorum {
    static final String CHANGING = "the leader or the members are changing; try again";

    private final GroupInfo start;
    private final int quorum;
    private final Map<String, GroupDetail> healthy = new HashMap<>();
    private final Map<String, String> problems = new TreeMap<>();

    /** The voters without a fault that report another term or leader than the leader did. */
    private final Set<String> notFollowing = new HashSet<>();

    ResetQuorum(GroupInfo start, int voters) {
        this.start = start;
        this.quorum = voters / 2 + 1;
    }

    /** Returns a future that completes when the voter's report, or its absence, is counted. */
    CompletableFuture<?> add(String voter, CompletableFuture<GroupDetail> report) {
        return report.handle((detail, failure) -> count(voter, detail, failure));
    }

    private synchronized @Nullable Void count(
            String voter, @Nullable GroupDetail detail, Throwable failure) {
        if (detail == null) {
            reject(
                    voter,
                    "cannot be asked, or is being reset (" + PeerClient.describe(failure) + ")");
            return null;
        }
        GroupInfo status = detail.status();
        Members own = status.members();
        Members expected = start.members();
        if (status.fault() != null) {
            reject(voter, "reports " + status.fault().code());
        } else if (status.term() != start.term() || !start.node().equals(status.leader())) {
            notFollowing.add(voter);
            reject(voter, "does not follow " + start.node());
        } else if (own == null || expected == null || own.index() > expected.index()) {
            reject(voter, "knows other members than the leader did");
        } else {
            healthy.put(voter, detail);
        }
        return null;
    }

    private void reject(String voter, String problem) {
        problems.put(voter, voter + " " + problem);
    }

    /** Returns why the replica cannot be reset now, or null if it can. */
    synchronized @Nullable String problem() {
        if (notFollowing.contains(start.node())) {
            return CHANGING;
        }
        GroupDetail leader = healthy.get(start.node());
        if (leader == null || healthy.size() < quorum) {
            return "a quorum needs "
                    + quorum
                    + " healthy voters without it, including the leader, and has "
                    + healthy.size()
                    + (problems.isEmpty()
                            ? "; add a voter, or wait for one that is joining"
                            : ": " + String.join(", ", problems.values()));
        }
        long copies =
                healthy.values().stream().filter(voter -> holds(voter.status(), leader)).count();
        return copies >= quorum
                ? null
                : "the other voters lag, so no quorum of them holds every write; try again when they have caught up";
    }

    /**
     * Returns whether a later round may succeed. Just after an election, a healthy voter may not
     * have heard from the leader yet.
     */
    synchronized boolean mayCatchUp() {
        return healthy.containsKey(start.node()) && healthy.size() + notFollowing.size() >= quorum;
    }

    private boolean holds(GroupInfo voter, GroupDetail leader) {
        long index = start.lastIndex();
        if (voter.node().equals(start.node())) {
            return voter.commit() >= index;
        }
        return voter.lastIndex() >= index
                && leader.peers().stream()
                        .anyMatch(
                                peer ->
                                        peer.node().equals(voter.node())
                                                && peer.voter()
                                                && peer.reachable()
                                                && peer.match() >= index);
    }
}
