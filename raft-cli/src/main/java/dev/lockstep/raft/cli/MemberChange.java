package dev.lockstep.raft.cli;

import dev.lockstep.raft.admin.api.GroupInfo;
import dev.lockstep.raft.admin.api.MemberStep;
import dev.lockstep.raft.admin.api.Members;
import dev.lockstep.raft.admin.api.MembersRequest;
import dev.lockstep.raft.admin.api.PeerInfo;
import dev.lockstep.raft.admin.api.Promotions;
import dev.lockstep.raft.cli.console.CommandException;
import dev.lockstep.raft.cli.console.Exit;
import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.console.Progress;
import dev.lockstep.raft.cli.remote.Cluster;
import dev.lockstep.raft.cli.remote.Deadline;
import dev.lockstep.raft.cli.remote.GroupView;
import dev.lockstep.raft.model.MembershipChange.Action;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes the membership of one group. Each step is planned from the current configuration and is
 * conditional on its index, so a rerun continues where an earlier run stopped.
 */
final class MemberChange {
    /** A leader promotes a learner after four heartbeats at the earliest, 400 ms by default. */
    private static final long PROMOTION_POLL_MILLIS = 250;

    private final Cluster cluster;
    private final Output output;
    private final String group;
    private final Redundancy before;
    private GroupView view;
    private Members members;
    private boolean changed;
    private Redundancy.Count count = Redundancy.Count.UNSTATED;

    /** Whether the view was just read, and no step has been planned from it. */
    private boolean fresh = true;

    MemberChange(Cluster cluster, Output output, String group) {
        this.cluster = cluster;
        this.output = output;
        this.group = group;
        view = cluster.retrying(() -> settled(cluster.group(group), 0));
        members = view.members();
        before = Redundancy.of(members);
    }

    boolean isMember(String node) {
        return members.voters().contains(node) || members.learners().contains(node);
    }

    void add(String node, Action action) {
        apply(
                () -> {
                    if (!view.isMember(node)) {
                        return step(action, node);
                    }
                    if (view.isWitness(node) != (action == Action.ADD_WITNESS)
                            || action == Action.ADD_LEARNER && view.willVote(node)) {
                        throw new CommandException(
                                Exit.REFUSED,
                                node
                                        + " is already a "
                                        + GroupView.role(members, node)
                                        + "; remove it before you add it in another role");
                    }
                    requireData(node);
                    return action == Action.ADD_VOTER && !view.willVote(node)
                            ? step(action, node)
                            : List.of();
                });
    }

    private void requireData(String node) {
        if (view.isVoter(node) && ownReport(node).filter(view::lacksData).isPresent()) {
            throw new CommandException(
                    Exit.REFUSED,
                    node
                            + " is a member but has lost data; run 'lockstep members replace "
                            + node
                            + " --group "
                            + group
                            + "'");
        }
    }

    /** Follows the rules of {@code RaftGroup.setVoters}, with routes that every release has. */
    void set(List<String> wanted) {
        count = Redundancy.Count.LISTED;
        apply(
                () -> {
                    wanted.forEach(this::requireData);
                    return steps(
                            Action.ADD_VOTER, wanted.stream().filter(node -> !view.willVote(node)));
                });
        wanted.stream().filter(members.joining()::contains).toList().forEach(this::awaitCatchUp);
        apply(() -> removalOfOthers(wanted));
    }

    private List<MemberStep> removalOfOthers(List<String> wanted) {
        for (String node : wanted) {
            if (!view.isVoter(node)) {
                throw new CommandException(
                        Exit.REFUSED,
                        "no voter was removed, because another change has taken the vote of "
                                + node
                                + "; see 'lockstep members list --group "
                                + group
                                + "'");
            }
        }
        List<String> others =
                Stream.concat(members.voters().stream(), members.joining().stream())
                        .filter(node -> !wanted.contains(node) && !view.isWitness(node))
                        .toList();
        List<String> down = wanted.stream().filter(node -> !view.isUp(node)).toList();
        if (!down.isEmpty() && !others.stream().allMatch(view::isDown)) {
            throw new CommandException(
                    Exit.REFUSED,
                    "no voter was removed, because the leader is not known to reach "
                            + String.join(", ", down)
                            + "; start each listed node, or leave it out of the list",
                    true);
        }
        return steps(Action.REMOVE, others.stream());
    }

    void promote(String node) {
        apply(
                () -> {
                    requireMember(node);
                    // Unlike PROMOTE, ADD_VOTER accepts a learner that is still catching up.
                    return view.willVote(node) ? List.of() : step(Action.ADD_VOTER, node);
                });
    }

    void remove(String node) {
        apply(() -> removal(node));
    }

    void readmit(String node) {
        apply(
                () -> {
                    requireMember(node);
                    // A configuration names nodes only, so ask the node whether its replica takes
                    // part.
                    boolean admitted =
                            !view.isDown(node)
                                    && ownReport(node).filter(view::takesPart).isPresent();
                    return admitted ? List.of() : step(Action.REPLACE, node);
                });
    }

    void replace(String old, String successor) {
        if (isMember(successor)) {
            count = Redundancy.Count.SAME;
        } else {
            requireMember(old);
        }
        // With a vote beside a dead voter, the successor would be needed for the quorum, and its
        // failure would stop the group. It therefore gets its vote in the step that removes the
        // other.
        boolean swap =
                view.isVoter(old)
                        && !view.isWitness(old)
                        && !view.isUp(old)
                        && !view.willVote(successor);
        if (view.isWitness(old) && !isMember(successor)) {
            // The number of witnesses is bounded, so both may not fit.
            apply(
                    () ->
                            Stream.concat(
                                            removal(old).stream(),
                                            step(Action.ADD_WITNESS, successor).stream())
                                    .toList());
        } else if (view.isWitness(old)) {
            add(successor, Action.ADD_WITNESS);
        } else if (isMember(old)) {
            add(successor, view.willVote(old) && !swap ? Action.ADD_VOTER : Action.ADD_LEARNER);
        }
        awaitCatchUp(successor, swap);
        apply(
                () -> {
                    requireMember(successor);
                    if (swap && isMember(old) && !view.isVoter(successor)) {
                        return List.of(
                                new MemberStep(Action.PROMOTE.name(), successor),
                                new MemberStep(Action.REMOVE.name(), old));
                    }
                    if (swap && !view.willVote(successor)) {
                        return step(Action.ADD_VOTER, successor); // another client removed old
                    }
                    return removal(old);
                });
    }

    /** Waits until the node keeps up with the leader and, unless it is a learner, votes. */
    void awaitCatchUp(String node) {
        awaitCatchUp(node, false);
    }

    private void awaitCatchUp(String node, boolean willBePromoted) {
        Deadline deadline = cluster.deadline();
        if (members.joining().contains(node)) {
            deadline.pauseFor(PROMOTION_POLL_MILLIS);
            deadline.pause();
        }
        String state;
        try (Progress progress = output.progress(node + " in " + group)) {
            do {
                Optional<Promotions.Wait> wait = Optional.empty();
                try {
                    refresh();
                    if (members.joining().contains(node)) {
                        wait = cluster.comparisonWait(view, node);
                    } else if (willBePromoted && !view.isVoter(node)) {
                        wait = cluster.promotionWait(view, node);
                    }
                } catch (CommandException e) {
                    state = CommandException.describe(e);
                    continue;
                }
                requireMember(node);
                Optional<PeerInfo> peer = view.peer(node);
                if (wait.isPresent() && wait.get().reason().equals("DIFFERS")) {
                    throw new CommandException(Exit.REFUSED, wait.get().detail());
                }
                if (wait.isEmpty()
                        && !members.joining().contains(node)
                        && peer.map(PeerInfo::caughtUp).orElse(view.isVoter(node))) {
                    progress.update(1, "caught up");
                    return;
                }
                state =
                        wait.filter(each -> !each.reason().equals("CATCHING_UP"))
                                .map(Promotions.Wait::detail)
                                .or(() -> peer.map(MemberChange::state))
                                .orElse("the leader's endpoint is unreachable");
                progress.update(peer.map(PeerInfo::progress).orElse(0.0), state);
            } while (deadline.pause());
        }
        throw new CommandException(
                Exit.UNKNOWN,
                node
                        + " is a member but is not ready yet ("
                        + state
                        + "); rerun the command to keep waiting");
    }

    static String state(PeerInfo peer) {
        if (!peer.reachable()) {
            return "unreachable";
        } else if (peer.stage().equals("SNAPSHOT")) {
            return "receiving a snapshot";
        }
        return peer.caughtUp() ? "replicating" : "catching up";
    }

    /**
     * Prints the node's resulting role and any loss of redundancy, and returns the result for JSON.
     */
    Result report(String node) {
        String role = isMember(node) ? "a " + GroupView.role(members, node) : "not a member";
        return summary(node + " is " + role + (changed ? " now" : "; nothing changed"));
    }

    /** Does the same for a whole list of voters. */
    Result report() {
        return summary(changed ? "the voters have changed" : "nothing changed");
    }

    private Result summary(String outcome) {
        output.text(group + ": " + outcome + ". Voters: " + String.join(", ", members.voters()));
        if (changed) {
            Redundancy.of(members).lossSince(before, group, count).ifPresent(output::warn);
        }
        return new Result(group, changed, isMember(view.leader()) ? view.leader() : null, members);
    }

    record Result(
            String group,
            boolean changed,
            @Nullable String leader,
            List<String> voters,
            List<String> learners,
            List<String> witnesses) {
        Result(String group, boolean changed, @Nullable String leader, Members members) {
            this(group, changed, leader, members.voters(), members.learners(), members.witnesses());
        }
    }

    /** The leader checks the quorum too, but counts a dead voter for one more election timeout. */
    private List<MemberStep> removal(String node) {
        List<String> rest = members.voters().stream().filter(voter -> !voter.equals(node)).toList();
        List<String> down = rest.stream().filter(view::isDown).toList();
        if (view.isVoter(node) && !down.isEmpty() && 2 * down.size() >= rest.size()) {
            throw new CommandException(
                    Exit.REFUSED,
                    "removing "
                            + node
                            + " would lose the quorum; first start or remove "
                            + String.join(", ", down));
        }
        return isMember(node) ? step(Action.REMOVE, node) : List.of();
    }

    private void apply(Supplier<List<MemberStep>> plan) {
        members =
                cluster.retrying(
                        () -> {
                            if (!fresh) {
                                refresh();
                            }
                            fresh = false;
                            List<MemberStep> steps = plan.get();
                            return steps.isEmpty() ? members : send(steps);
                        });
    }

    private Members send(List<MemberStep> steps) {
        var request = new MembersRequest(group, steps, members.index());
        try {
            Members result =
                    cluster.post(
                            view.fullReplica(cluster.contact()),
                            "/v1/members",
                            request,
                            Members.class);
            changed = true;
            return result;
        } catch (CommandException e) {
            if (e.exit == Exit.REFUSED
                    && cluster.group(group).members().index() > members.index()) {
                throw concurrentChange();
            }
            throw e;
        }
    }

    private Optional<GroupInfo> ownReport(String node) {
        try {
            return cluster.replica(node, group);
        } catch (CommandException e) {
            output.warn("cannot check the replica on " + node + ": " + e.getMessage());
            return Optional.empty();
        }
    }

    private void refresh() {
        view = settled(cluster.group(group), members.index());
        members = view.members();
        fresh = true;
    }

    private static GroupView settled(GroupView view, long minimumIndex) {
        if (!view.isVoter(view.leader())
                || !view.isSettled()
                || view.members().index() < minimumIndex) {
            throw concurrentChange();
        }
        return view;
    }

    private void requireMember(String node) {
        if (!isMember(node)) {
            throw new CommandException(
                    Exit.REFUSED,
                    node + " is not a member; see 'lockstep members list --group " + group + "'");
        }
    }

    private static CommandException concurrentChange() {
        return new CommandException(
                Exit.REFUSED, "another membership change is under way; try again later", true);
    }

    private static List<MemberStep> steps(Action action, Stream<String> nodes) {
        return nodes.map(node -> new MemberStep(action.name(), node)).toList();
    }

    private static List<MemberStep> step(Action action, String node) {
        return List.of(new MemberStep(action.name(), node));
    }
}
