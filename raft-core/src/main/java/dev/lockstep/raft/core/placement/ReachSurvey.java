package dev.lockstep.raft.core.placement;

import dev.lockstep.raft.core.progress.Progress;
import dev.lockstep.raft.core.progress.ProgressTracker;
import dev.lockstep.raft.core.state.Environment;
import dev.lockstep.raft.core.state.Outbox;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.model.NodeId;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Compares the members that the leader reaches with those that its possible successors reach. A
 * successor reaches a member if a {@link ReachProbe} has made the round trip through both within
 * the election timeout. Connection events would not do: they are late when packets are dropped, and
 * say nothing about a host that never connected.
 *
 * <p>A custom transport may drop probes. The leader recognizes such hosts because they do not
 * respond to a direct probe either, and leaves their unknown links out of any decision to move
 * leadership.
 *
 * <p>While a member is missing, the leader probes it through each voter that could lead. A response
 * proves a link in both directions. Once one arrives, the leader probes all links of those voters,
 * and does not quiesce. {@link LeaderTransferPolicy} uses the result as follows:
 *
 * <ul>
 *   <li>The leader transfers to a voter that can serve and has reached more members than itself for
 *       its wait, which includes the election timeout of silence. A new connection to the missing
 *       member restarts the wait. One more voter or witness counts for more than any number of
 *       learners.
 *   <li>Transfers for priority, disk speed or balancing probe first, and skip a voter that reaches
 *       fewer members. A stalled, drained or closing leader transfers without probing, and so does
 *       a leader that was asked to transfer.
 *   <li>The links of a member that no voter reached return one by one. Twice its absence is added
 *       to the wait, up to eight timeouts.
 *   <li>If the member responded in this term but never caught up, the last change of leader did not
 *       help it, as behind a wrong MTU. The longest wait is added.
 * </ul>
 */
final class ReachSurvey {
    /** One or two lost probes do not make a link look broken. */
    private static final int ROUNDS_PER_TIMEOUT = 4;

    private final Environment env;
    private final Outbox outbox;
    private final ProgressTracker followers;

    /** When a response last arrived, by the node that delivered it and the one that responded. */
    private final Map<NodeId, Map<NodeId, Long>> respondedNanos = new TreeMap<>();

    /** The latest period in which each missing member responded through no voter either. */
    private final Map<NodeId, Absence> absences = new TreeMap<>();

    private record Absence(long fromNanos, long toNanos) {}

    private final Set<NodeId> connected = new TreeSet<>();

    private long nextRoundNanos;

    /** The number of consecutive rounds that probed all links, up to {@code ROUNDS_PER_TIMEOUT}. */
    private int fullRounds;

    /** The number of rounds that are left of {@link #request}. */
    private int requestedRounds;

    ReachSurvey(Environment env, Outbox outbox, ProgressTracker followers) {
        this.env = env;
        this.outbox = outbox;
        this.followers = followers;
        this.nextRoundNanos = env.now();
    }

    /** Probes all links for the next election timeout. */
    void request() {
        requestedRounds = ROUNDS_PER_TIMEOUT;
    }

    /** Returns whether the survey was requested, or has found a link that the leader lacks. */
    boolean isInProgress() {
        return requestedRounds > 0 || followers.all().stream().anyMatch(this::reachesMissed);
    }

    /**
     * Sends the probes that are due. While a member is simply down, only the links to it are
     * probed.
     *
     * @param everyLink whether a transfer for another reason awaits the result
     */
    void onHeartbeat(boolean everyLink) {
        followers.forEach(this::trackAbsence);
        if (env.now() - nextRoundNanos < 0) {
            return;
        }
        nextRoundNanos = env.now() + env.stretchedTimeoutNanos() / ROUNDS_PER_TIMEOUT;
        boolean full = everyLink || isInProgress();
        fullRounds = full ? Math.min(fullRounds + 1, ROUNDS_PER_TIMEOUT) : 0;
        requestedRounds = Math.max(0, requestedRounds - 1);
        for (Progress member : followers) {
            if (followers.isMember(member) && (full || followers.isMissing(member))) {
                probe(member);
            }
        }
    }

    private void trackAbsence(Progress member) {
        NodeId node = member.replica.node();
        if (!followers.isMissing(member)) {
            absences.remove(node);
        } else if (followers.all().stream().noneMatch(via -> responds(via, member))) {
            Absence known = absences.get(node);
            absences.put(
                    node, new Absence(known == null ? env.now() : known.fromNanos(), env.now()));
        }
    }

    private void probe(Progress member) {
        ReachProbe probe = new ReachProbe(member.replica.node(), false);
        for (Progress via : followers) {
            if (via == member ? !followers.isDisconnected(via) : followers.canLead(via)) {
                outbox.send(via.replica, probe);
            }
        }
    }

    void onConnected(Progress member) {
        connected.add(member.replica.node());
    }

    /** Returns whether the member has connected to the leader during this survey. */
    boolean hasConnected(Progress member) {
        return connected.contains(member.replica.node());
    }

    void onResponse(Progress via, NodeId member) {
        respondedNanos
                .computeIfAbsent(via.replica.node(), node -> new TreeMap<>())
                .put(member, env.now());
    }

    /** Returns how long a missing member was out of every voter's reach. */
    long absenceNanos(Progress member) {
        Absence absence = absences.get(member.replica.node());
        return absence == null ? 0 : absence.toNanos() - absence.fromNanos();
    }

    boolean reachesMore(Progress voter) {
        return advantage(voter, true) > 0;
    }

    /** Returns whether the voter reaches a member that the leader does not. */
    boolean bridges(Progress voter, Progress member) {
        return isMissed(member) && responds(voter, member);
    }

    /** Returns whether the voter is known to reach less than the leader. */
    boolean reachesLess(Progress voter) {
        return responds(voter, voter) && advantage(voter, false) < 0;
    }

    /**
     * Returns whether the voter's links have had time to respond, and are not known to be worse.
     */
    boolean clears(Progress voter) {
        return advantage(voter, true) >= 0 || (fullRounds > 1 && !reachesLess(voter));
    }

    /**
     * Returns how much more the voter reaches than the leader. One voter outweighs all learners, so
     * a successor that is not behind has a quorum.
     *
     * @param strict whether a member that ignores probes counts as out of the voter's reach
     */
    int advantage(Progress voter, boolean strict) {
        int sum = 0;
        for (Progress member : followers) {
            if (member != voter
                    && followers.isMember(member)
                    && (strict || responds(member, member) || responds(voter, member))) {
                int weight = followers.isVoter(member) ? followers.all().size() : 1;
                sum += (responds(voter, member) ? weight : 0) - (isMissed(member) ? 0 : weight);
            }
        }
        return sum;
    }

    private boolean reachesMissed(Progress voter) {
        return followers.all().stream().anyMatch(each -> bridges(voter, each));
    }

    /** A member that responds only to probes would ignore the next leader too. */
    private boolean isMissed(Progress member) {
        return followers.isMissing(member) && !responds(member, member);
    }

    private boolean responds(Progress via, Progress member) {
        Map<NodeId, Long> delivered = respondedNanos.get(via.replica.node());
        Long nanos = delivered == null ? null : delivered.get(member.replica.node());
        return nanos != null && env.now() - nanos < env.stretchedTimeoutNanos();
    }
}
