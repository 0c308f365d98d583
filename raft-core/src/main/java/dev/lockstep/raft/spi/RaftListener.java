package dev.lockstep.raft.spi;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Receives events from a host and its groups. All methods do nothing by default.
 *
 * <p>Except for {@link #loopStalled}, methods are called on the core loops, one call at a time.
 * They must return quickly and must not block. Exceptions are caught and logged.
 */
public interface RaftListener {
    /**
     * Called when a local replica's role, term or known leader changes. A replica that halts or
     * fails to open reports {@link Role#HALTED} once, without a leader, just before {@link
     * #halted}.
     *
     * @param leader the leader of that term, or {@code null} if unknown
     */
    default void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {}

    /**
     * Called when a local replica is the leader and has applied an entry of its own term. Its state
     * machine then reflects everything that earlier leaders acknowledged. Start leader-only work
     * here, not in {@link #roleChanged}.
     *
     * <p>A deposed leader's proposals are forwarded to its successor and applied. If a command is
     * valid in this term only, include the term in it and have {@link StateMachine#apply} refuse it
     * when {@code command.position().term()} differs.
     *
     * @param term a fencing token, unique to this leadership and higher than all earlier ones. This
     *     host may already have been deposed without knowing it, so pass the term to external
     *     resources and have them refuse a lower term than they have seen
     */
    default void leadershipTaken(GroupId group, long term) {}

    /**
     * Called once for each {@link #leadershipTaken}, when this host learns that the leadership has
     * ended. Another host may already be the leader.
     */
    default void leadershipLost(GroupId group, long term) {}

    /**
     * Called when a local replica's latest configuration changes or becomes committed. If an
     * uncommitted configuration is rolled back, the previous one is reported again.
     */
    default void configurationChanged(GroupId group, Configuration configuration) {}

    /**
     * Called when a running replica is not the member that the group knows under this node ID, or
     * is waiting for other nodes to bootstrap its group.
     *
     * @param fault the condition, or {@code null} when it has cleared
     */
    default void warned(GroupId group, @Nullable Fault fault) {}

    /** Called when a local replica halts. It stays halted until it is closed and reopened. */
    default void halted(GroupId group, Fault fault) {}

    /** Called when a local snapshot, covering the log up to {@code position}, is durable. */
    default void snapshotTaken(GroupId group, LogPosition position) {}

    /**
     * Called when the state machine or the disk fails to produce a snapshot. The replica keeps
     * running and retries after another snapshot interval. Its log keeps growing, so alert on this
     * event.
     */
    default void snapshotFailed(GroupId group, LogPosition position, Throwable cause) {}

    /** Called when a lagging local replica has installed another replica's snapshot. */
    default void snapshotInstalled(GroupId group, LogPosition position) {}

    /**
     * Called on the leader when replicas report different hashes for the same index. A replica that
     * differs from a majority halts. If no majority agrees, none halts.
     *
     * @param evidence the hashes that each replica reported
     */
    default void statesDiffer(GroupId group, long index, String evidence) {}

    /**
     * Called on the leader when it starts or stops relying on witnesses to commit because too few
     * full replicas keep up. Commands committed meanwhile are on fewer disks than usual, so alert
     * on this event.
     *
     * @param active whether the leader now relies on witnesses; also {@code false} when it loses
     *     leadership
     */
    default void runsOnWitness(GroupId group, boolean active) {}

    /**
     * Called when an idle replica becomes quiescent or wakes. See {@code RaftOptions.sleepAfter}.
     *
     * @param asleep whether the replica is now quiescent
     */
    default void sleeps(GroupId group, boolean asleep) {}

    /**
     * Called when a host is suspected to have failed, and the quiescent local replicas that it led
     * are woken. A host is suspected after about three election timeouts without a response, or if
     * its connection breaks and is not promptly restored. Hosts are monitored only while replicas
     * are quiescent.
     *
     * @param wokenReplicas the number of replicas that are woken
     */
    default void hostSuspected(NodeId host, int wokenReplicas) {}

    /**
     * Called on the leader when a member has not responded for three election timeouts, if the
     * autopilot is enabled. Each leader starts by assuming that all members are reachable, so
     * discard these reports on {@link #leadershipLost}.
     */
    default void memberUnreachable(GroupId group, NodeId member) {}

    /**
     * Called on the leader when a member that it {@linkplain #memberUnreachable reported} has
     * responded again for three election timeouts.
     */
    default void memberReachable(GroupId group, NodeId member) {}

    /**
     * Called when the log's disk becomes full or read-only, and when it recovers. Meanwhile
     * replicas vote and respond but accept no entries, and leaders transfer leadership to a voter
     * with space. They resume automatically. Alert on this event.
     *
     * @param fault the condition, or {@code null} when it has cleared
     */
    default void diskFull(@Nullable Fault fault) {}

    /**
     * Called when this host or a peer refuses a connection. Alert on {@code LOG_REVERTED}: it means
     * that the directory of one of them was replaced by an older copy.
     *
     * @param peer the peer, or {@code null} if it was not identified
     */
    default void peerRefused(@Nullable NodeId peer, Fault fault) {}

    /**
     * Called once per stall when a loop has made no progress for the host's stall timeout. Because
     * a core loop may be the one that is blocked, this method runs on the completion loop or on a
     * thread that checks the host's health.
     *
     * @param loop the loop's name, such as {@code core}, {@code log} or {@code apply-0}
     * @param stalledFor how long the loop has been blocked
     * @param stack the stack trace of its thread, one frame per line
     */
    default void loopStalled(String loop, Duration stalledFor, String stack) {}
}
