package dev.lockstep.raft.runtime.turn;

import dev.lockstep.raft.core.CoreStatus;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The role and leader that a core's effects have announced, and that the replica's requests have
 * therefore acted on. The core itself may be ahead until the end of the turn. Confined to the core
 * loop.
 */
public final class AnnouncedRole {
    private Role role = Role.FOLLOWER;
    private long term;
    private @Nullable ReplicaId leader;
    private @Nullable Fault fault;

    /** Null while a leader is known. */
    private @Nullable LeaderlessPeriod leaderless;

    public void changed(Role role, long term, @Nullable ReplicaId leader, long nowNanos) {
        if (leader != null) {
            leaderless = null;
        } else if (leaderless == null) {
            leaderless = new LeaderlessPeriod(nowNanos, this.leader != null);
        }
        this.role = role;
        this.term = term;
        this.leader = leader;
    }

    public void reported(Fault fault) {
        this.fault = fault;
    }

    public Role role() {
        return role;
    }

    public long term() {
        return term;
    }

    /** Returns the present period without a leader, or null if one is known. */
    public @Nullable LeaderlessPeriod leaderless() {
        return leaderless;
    }

    /** Records that a call without a deadline waits for a leader, if none is known. */
    public void awaitLeader(long nowNanos) {
        changed(role, term, leader, nowNanos); // the first role may not be announced yet
        if (leaderless != null) {
            leaderless.awaited(nowNanos);
        }
    }

    public boolean leads() {
        return role == Role.LEADER;
    }

    /** Returns the leader, or null if none is known. */
    public @Nullable ReplicaId leader() {
        return leader;
    }

    /** Returns the fault that halted the replica, or null until it may be reported. */
    public @Nullable Fault fault() {
        return fault;
    }

    /** Returns whether the core has no change of role, term or leader left to announce. */
    public boolean matches(CoreStatus core) {
        return role == core.role() && term == core.term() && Objects.equals(leader, core.leader());
    }
}
