package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * A period in which a replica knows no leader. It warns once if it lasts, and logs its length when
 * it ends. Confined to the core loop.
 */
public final class LeaderlessPeriod {
    private static final Logger LOG = Loggers.of(LeaderlessPeriod.class);

    /** A failover takes up to two election timeouts, and a split vote two more. */
    private static final int TIMEOUTS_TO_WARN = 5;

    /** With no host missing, the wait may be that of a restore, which takes up to ten. */
    private static final int TIMEOUTS_TO_WARN_WITHOUT_CAUSE = 15;

    /** A running voter campaigns or responds at least every two election timeouts. */
    private static final int TIMEOUTS_OF_SILENCE = 4;

    private final long startNanos;
    private final boolean followsLeader;
    private final Map<NodeId, Long> heardNanos = new HashMap<>();
    private @Nullable Long awaitedNanos;
    private boolean hasWarned;
    private boolean hasLostQuorum;

    /**
     * Starts a period.
     *
     * @param followsLeader false if the replica has just been opened
     */
    LeaderlessPeriod(long startNanos, boolean followsLeader) {
        this.startNanos = startNanos;
        this.followsLeader = followsLeader;
    }

    public void heard(NodeId node, long nowNanos) {
        heardNanos.put(node, nowNanos);
    }

    /** Records a call without a deadline, which has no exception to carry the cause. */
    void awaited(long nowNanos) {
        awaitedNanos = awaitedNanos == null ? nowNanos : awaitedNanos;
    }

    /** Warns if that is due. The replica's own timers run often enough. */
    public void review(CoreStatus core, GroupContext context, long nowNanos) {
        long timeoutNanos = core.slowdown() * context.options().electionTimeout().toNanos();
        long timeouts = (nowNanos - startNanos) / timeoutNanos;
        if (hasWarned || timeouts < TIMEOUTS_TO_WARN || context.refusal() != null) {
            return;
        }
        GroupView view = context.view();
        Fault fault = view.roleView().fault();
        Configuration configuration = view.configuration();
        boolean isLate = timeouts >= TIMEOUTS_TO_WARN_WITHOUT_CAUSE;
        if (fault != null || core.fault() != null) {
            if (fault != null && fault.code() == Fault.Code.FOUNDING_WAITS) {
                // Every other fault is logged at once. The fault's text differs between groups.
                warn(context, "the first start waits for " + core.bootstrapAwaits(), ". " + fault);
            }
        } else if (!expectsLeader(core, configuration)) {
            if (awaitedNanos != null
                    && nowNanos - awaitedNanos >= context.options().proposalTimeout().toNanos()) {
                warnOfCause(context, nowNanos);
            }
        } else {
            List<NodeId> missing =
                    configuration == null || core.role() == Role.FOUNDING
                            ? List.of()
                            : missing(core, context, configuration, nowNanos, timeoutNanos);
            if (configuration != null && !missing.isEmpty()) {
                warnOfMissing(context, configuration.membership(), missing, nowNanos);
            } else if (isLate) {
                warnOfCause(context, nowNanos);
            }
        }
    }

    /** A new group may wait for a rollout, and a replica may wait to be added. */
    private static boolean expectsLeader(CoreStatus core, @Nullable Configuration configuration) {
        return !core.isPending()
                && (configuration == null
                        ? core.foundingState().initialNodes().contains(core.self().node())
                        : configuration.membership().contains(core.self()));
    }

    /** A replica that does not campaign hears from few others, and so goes by its connections. */
    private List<NodeId> missing(
            CoreStatus core,
            GroupContext context,
            Configuration configuration,
            long nowNanos,
            long timeoutNanos) {
        Map<NodeId, Boolean> connections = context.coreLoop().peers().states();
        boolean campaigns = core.role() != Role.FOLLOWER;
        long silentNanos = TIMEOUTS_OF_SILENCE * timeoutNanos;
        return voters(configuration.membership())
                .filter(node -> !node.equals(core.self().node()))
                .filter(
                        node ->
                                !connections.getOrDefault(node, false)
                                        || (campaigns
                                                && nowNanos
                                                                - heardNanos.getOrDefault(
                                                                        node, startNanos)
                                                        >= silentNanos))
                .toList();
    }

    private static Stream<NodeId> voters(Membership members) {
        return Stream.concat(members.voters().stream(), members.outgoing().stream())
                .map(ReplicaId::node)
                .distinct()
                .sorted();
    }

    private void warnOfMissing(
            GroupContext context, Membership members, List<NodeId> missing, long nowNanos) {
        hasLostQuorum =
                lacksMajority(members.voters(), missing)
                        || lacksMajority(members.outgoing(), missing);
        boolean isOne = missing.size() == 1;
        boolean haveStopped = missing.stream().allMatch(context.log()::isStopping);
        String state =
                haveStopped
                        ? (isOne ? "has" : "have") + " shut down"
                        : (isOne ? "does" : "do") + " not respond";
        warn(
                context,
                "no %s, because %s of the voters %s %s"
                        .formatted(
                                hasLostQuorum ? "quorum" : "leader",
                                missing,
                                voters(members).toList(),
                                state),
                consequence(nowNanos) + (haveStopped ? "" : remedy(context, missing)));
    }

    private static String remedy(GroupContext context, List<NodeId> missing) {
        List<NodeId> connected = context.coreLoop().peers().connected();
        List<NodeId> silent = missing.stream().filter(connected::contains).toList();
        if (silent.isEmpty()) {
            return ". Start those hosts, or repair the network to them";
        }
        return ". This host is connected to %s: check that the group is open there, and that nothing is stalled%s"
                .formatted(
                        silent,
                        silent.equals(missing)
                                ? ""
                                : ". Start the others, or repair the network to them");
    }

    private static boolean lacksMajority(List<ReplicaId> voters, List<NodeId> missing) {
        long absent = voters.stream().filter(voter -> missing.contains(voter.node())).count();
        return absent > 0 && 2 * absent >= voters.size();
    }

    private void warnOfCause(GroupContext context, long nowNanos) {
        String cause = context.view().noLeaderCause();
        warn(
                context,
                cause == null
                        ? "no leader, although the voters are connected. Check that they have the group open, and their logs and disks"
                        : "no leader: " + cause,
                consequence(nowNanos));
    }

    private String consequence(long nowNanos) {
        return ". This host has served no write or linearizable read for " + length(nowNanos);
    }

    private void warn(GroupContext context, String event, String detail) {
        hasWarned = true;
        context.log().event(LOG, Level.WARN, event, detail);
    }

    private String length(long nowNanos) {
        return Phrases.duration((nowNanos - startNanos) / 1e6);
    }

    /** Returns the words that announce the leader that ends this period. */
    public String announce(String leader) {
        return (hasLostQuorum ? "the quorum is back, and " : "") + leader + " is the leader";
    }

    /** Returns the words for the length of this period, or none for an ordinary start. */
    public String describeLength(long nowNanos) {
        return followsLeader || hasWarned ? ", after " + length(nowNanos) + " without one" : "";
    }
}
