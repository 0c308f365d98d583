package dev.lockstep.raft.core;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.quorum.Quorum;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a leader's membership changes (chapter 4), one at a time. A change of several voters goes through a joint configuration (§4.3), which this leader or the next leaves once it is committed. A change of at most one voter is made directly, because the old and new majorities then overlap.
 *
 * <p>Direct changes are safe only because none starts before the leader has committed an entry of its own term (the 2015 correction to §4.1). Two leaders that each change one voter of the same configuration could have disjoint majorities. Once a majority of that configuration has the later leader's entry, the earlier leader cannot be elected again.
 */
final class Reconfiguration {
    private final RaftCore core;
    private final Leader leader;
    private final Followers followers;
    private final List<CatchUp> catchUps = new ArrayList<>();

    private boolean asked;
    private long askedId;

    /**
     * When the configuration that removes this leader's vote was found committed.
     */
    private long retiringNanos = RaftCore.NO_DEADLINE;

    Reconfiguration(RaftCore core, Leader leader, Followers followers) {
        this.core = core;
        this.leader = leader;
        this.followers = followers;
    }

    /**
     * Starts or refuses a requested change.
     */
    void change(long id, MembershipChange change) {
        String busy = busy();
        if (busy != null) {
            core.outbox.add(new Effect.ChangeRefused(id, busy, true));
            return;
        }
        tellWhoAsked(); // the previous change may have committed since the last drain
        Configurations.At current = core.configurations.current();
        ChangePlan plan =
                new ChangePlan(
                        current.membership(),
                        node -> outsider(node, current.membership()),
                        node -> core.outsiders.on(node, current.membership()),
                        this::hasCaughtUp);
        String refusal = begin(id, change, plan);
        if (refusal != null) {
            core.outbox.add(new Effect.ChangeRefused(id, refusal, plan.lacksNewcomer()));
        }
    }

    private @Nullable String begin(long id, MembershipChange change, ChangePlan plan) {
        Configurations.At current = core.configurations.current();
        if (change.expected() != MembershipChange.ANY && change.expected() != current.index()) {
            return "the current configuration has index " + current.index() + ", not the expected " + change.expected() + ": " + current.membership();
        }
        String refusal = plan.refusal(change.steps());
        if (refusal == null) {
            refusal = quorumMissing(plan.target());
        }
        if (refusal == null) {
            asked = true;
            askedId = id;
            enter(current.membership(), plan.target());
        }
        return refusal;
    }

    /**
     * Returns the non-member recently heard from on the node. If there is none, queries the node so that a retry can succeed: a replica removed while it was down does not announce itself, and an old announcement may be from a directory that no longer exists.
     */
    private @Nullable ReplicaId outsider(NodeId node, Membership membership) {
        long since = core.now() - core.options.electionTimeout().toNanos();
        ReplicaId heard = core.outsiders.on(node, membership, since);
        if (heard == null) {
            core.outbox.sendDurably(FoundingRole.anyOn(node), core.founding.state(false));
        }
        return heard;
    }

    /**
     * Returns why no change may start now, or null.
     */
    private @Nullable String busy() {
        Configurations.At current = core.configurations.current();
        if (leader.isHandingOver()) {
            return "leadership is being transferred; ask the next leader";
        }
        if (current.membership().isJoint() || current.index() > core.commits.committed()) {
            return "another change is under way, at index " + current.index();
        }
        return leader.hasCommittedInItsTerm()
                ? null
                : "this leader has not committed an entry of its own term yet; try " + "again in a moment";
    }

    /**
     * Refuses a change after which the group could not commit.
     */
    private @Nullable String quorumMissing(Membership target) {
        long limit = core.options.electionTimeout().toNanos();
        long heard =
                Quorum.reached(
                        target,
                        voter -> {
                            Progress follower = followers.of(voter);
                            return voter.equals(core.self) || follower == null
                                    ? core.now()
                                    : follower.heardNanos();
                        });
        return core.now() - heard < limit
                ? null
                : "too few of the remaining voters " + target.voters() + " responded within the election timeout to form a quorum";
    }

    private void enter(Membership from, Membership to) {
        append(differsInOneVoter(from, to) ? to : joint(from, to));
    }

    private static boolean differsInOneVoter(Membership from, Membership to) {
        int differences = 0;
        for (ReplicaId voter : from.voters()) {
            differences += to.voters().contains(voter) ? 0 : 1;
        }
        for (ReplicaId voter : to.voters()) {
            differences += from.voters().contains(voter) ? 0 : 1;
        }
        return differences <= 1;
    }

    private static Membership joint(Membership from, Membership to) {
        return new Membership(to.voters(), from.voters(), to.learners(), to.joining());
    }

    private static Membership left(Membership joint) {
        return new Membership(joint.voters(), List.of(), joint.learners(), joint.joining());
    }

    private void append(Membership next) {
        leader.append(EntryKind.CONFIGURATION, MembershipFormat.encode(next));
        followers.follow();
    }

    // ---- automatic steps ----

    /**
     * Promotes joining learners that have caught up. Called once per heartbeat.
     */
    void onHeartbeat() {
        followCatchUps();
        if (busy() != null) {
            return;
        }
        tellWhoAsked();
        Membership current = core.membership();
        ChangePlan plan = new ChangePlan(current, node -> null, node -> null, this::hasCaughtUp);
        boolean any = false;
        for (ReplicaId joiner : current.joining()) {
            if (hasCaughtUp(joiner) && plan.mayVote(joiner)) {
                plan.promote(joiner);
                any = true;
            }
        }
        if (any) {
            enter(current, plan.target());
        }
    }

    private void followCatchUps() {
        List<ReplicaId> learners = core.membership().learners();
        catchUps.removeIf(known -> !learners.contains(known.learner.replica));
        for (CatchUp known : catchUps) {
            known.advance(core);
        }
        for (ReplicaId learner : learners) {
            Progress follower = followers.of(learner);
            if (follower != null && catchUpOf(learner) == null) {
                catchUps.add(new CatchUp(follower, core));
            }
        }
    }

    private @Nullable CatchUp catchUpOf(ReplicaId learner) {
        for (CatchUp known : catchUps) {
            if (known.learner.replica.equals(learner)) {
                return known;
            }
        }
        return null;
    }

    private boolean hasCaughtUp(ReplicaId learner) {
        CatchUp known = catchUpOf(learner);
        return known != null && known.isDone();
    }

    /**
     * Acts on a committed configuration: leaves a joint one, completes the request, and retires a leader that is no longer a voter.
     * @return whether this leader has stepped down
     */
    boolean advance() {
        Configurations.At current = core.configurations.current();
        if (current.index() > core.commits.committed() || !leader.hasCommittedInItsTerm()) {
            return false;
        }
        if (current.membership().isJoint()) {
            if (!leader.isHandingOver()) {
                append(left(current.membership()));
            }
            return false;
        }
        tellWhoAsked();
        return !current.membership().isVoter(core.self) && retire();
    }

    /** Called when no change is under way. */
    private void tellWhoAsked() {
        if (asked) {
            asked = false;
            Configurations.At made = core.configurations.current();
            core.outbox.add(new Effect.ChangeDone(askedId, made.index(), made.membership()));
        }
    }

    /**
     * Returns whether no change is pending and no learner awaits promotion.
     */
    boolean isIdle() {
        return !asked && busy() == null && core.membership().joining().isEmpty();
    }

    boolean isRetiring() {
        return retiringNanos != RaftCore.NO_DEADLINE;
    }

    /**
     * A leader that is no longer a voter refuses new work, commits its remaining entries and asks the most up-to-date voter to campaign (§4.2.2). It steps down without waiting for the result.
     */
    private boolean retire() {
        if (!isRetiring()) {
            retiringNanos = core.now();
        }
        boolean tailCommitted = core.commits.committed() == core.log.lastIndex();
        long patience = core.options.electionTimeout().toNanos();
        if (!tailCommitted && core.now() - retiringNanos < patience) {
            return false;
        }
        Progress successor = followers.freshestVoter(null);
        if (successor != null) {
            leader.askToCampaign(successor.replica);
        }
        core.becomeFollower(core.term());
        return true;
    }
}
