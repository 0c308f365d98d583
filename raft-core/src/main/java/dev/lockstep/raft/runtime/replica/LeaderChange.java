package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.turn.AnnouncedRole;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.runtime.turn.LeaderlessPeriod;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Describes one change of role for the log: the leader, and why it changed. A change that leaves
 * the leader as it was, such as another round of an election, has no line.
 */
final class LeaderChange {
    private static final Logger LOG = Loggers.of(LeaderChange.class);
    private static final String DISCONNECTED = "the connection to it was lost";

    private final GroupContext context;
    private final ReplicaId self;
    private final Effect.RoleChanged next;
    private final long nowNanos;
    private final List<Line> lines = new ArrayList<>(0);

    private record Line(String event, String detail) {}

    /** Compares the new role with the state before it, which the caller changes afterwards. */
    LeaderChange(
            GroupContext context,
            ReplicaId self,
            AnnouncedRole before,
            LeaderSilence silence,
            long awakeNanos,
            Effect.RoleChanged next,
            long nowNanos) {
        this.context = context;
        this.self = self;
        this.next = next;
        this.nowNanos = nowNanos;
        ReplicaId former = before.leader();
        ReplicaId leader = next.leader();
        boolean isNewTerm = next.term() > before.term();
        if (former != null && (isNewTerm || leader == null)) {
            Line cause = cause(former, isNewTerm, silence, awakeNanos);
            String loss =
                    former.equals(self)
                            ? "this host stopped leading"
                            : "lost the leader " + former.node();
            lines.add(new Line(loss + ", because " + cause.event(), cause.detail()));
        }
        if (leader != null && (isNewTerm || former == null)) {
            String name = leader.node() + (leader.equals(self) ? " (this host)" : "");
            String term = " in term " + next.term();
            LeaderlessPeriod period = before.leaderless();
            lines.add(
                    period == null
                            ? new Line(name + " is the leader", term)
                            : new Line(
                                    period.announce(name), term + period.describeLength(nowNanos)));
        }
    }

    private Line cause(
            ReplicaId former, boolean isNewTerm, LeaderSilence silence, long awakeNanos) {
        long silentNanos = silence.nanos(nowNanos);
        boolean isConnected = context.coreLoop().peers().states().getOrDefault(former.node(), true);
        String cause = "an election has begun";
        if (context.log().isStopping(former.node())) {
            cause = "it is shutting down";
        } else if (isNewTerm && silence.farewell() == LeaderSilence.Farewell.TRANSFER) {
            cause = "it transferred leadership";
        } else if (former.equals(self)) {
            cause = isNewTerm ? cause : causeOfResignation();
        } else if (isRemoved()) {
            cause = "this host is not a member";
        } else if (silence.farewell() == LeaderSilence.Farewell.RESIGNATION) {
            cause = "it stepped down";
        } else if (nowNanos - silentNanos < awakeNanos) { // a quiescent leader sends nothing
            cause = isConnected ? "it fell silent while the group was quiescent" : DISCONNECTED;
        } else if (2 * silentNanos >= context.options().electionTimeout().toNanos()) {
            String length = Phrases.duration(silentNanos / 1e6);
            return isConnected
                    ? new Line("it was silent", " for " + length)
                    : new Line(DISCONNECTED, ", after " + length + " of silence");
        } else if (!isConnected || next.role() == Role.PRE_CANDIDATE) { // an early election
            cause = DISCONNECTED;
        }
        return new Line(cause, "");
    }

    private boolean isRemoved() {
        Configuration configuration = context.view().configuration();
        return configuration != null && !configuration.membership().contains(self);
    }

    private String causeOfResignation() {
        Configuration configuration = context.view().configuration();
        if (context.isClosing()) {
            return "it is closing the group";
        }
        if (configuration != null && !configuration.membership().voters().contains(self)) {
            return "it is no longer a voter";
        }
        return context.view().roleView().fault() != null
                ? "it has a fault"
                : "too few voters responded to it";
    }

    /** Called once the view has the new term, which goes into the MDC. */
    void log() {
        lines.forEach(line -> context.log().event(LOG, Level.INFO, line.event(), line.detail()));
    }
}
