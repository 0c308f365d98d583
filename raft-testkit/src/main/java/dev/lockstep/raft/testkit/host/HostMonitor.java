package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RecoveredReplica;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.testkit.engine.SimulationError;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.DiskFaults;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Listens to one process of a host and fails the run if its replica halts or warns for a reason
 * that no injected fault explains.
 */
final class HostMonitor implements RaftListener {
    /** The codes that disk corruption may cause. */
    private static final Set<Fault.Code> CORRUPTION_CODES =
            EnumSet.of(
                    Fault.Code.AMNESIA,
                    Fault.Code.LOG_REVERTED,
                    Fault.Code.INCOMPATIBLE_VERSION,
                    Fault.Code.WRONG_DIRECTORY,
                    Fault.Code.LOG_CORRUPT,
                    Fault.Code.SNAPSHOT_CORRUPT,
                    Fault.Code.LOG_GAP,
                    Fault.Code.STORAGE_FAILED);

    private static final Set<Fault.Code> FOUND_AGAIN =
            EnumSet.of(Fault.Code.LOG_CORRUPT, Fault.Code.SNAPSHOT_CORRUPT);

    private final SimulatedMachine machine;
    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final NodeId node;
    private final RaftListener checker;
    private final DiskFaults disk;
    private final long injectedBefore;
    private final long refusedBefore;

    /** Whether the replica has started running since it was opened. */
    private boolean running;

    private boolean stopped;
    private boolean amnesiac;

    /** Whether bootstrap is waiting for a spare host to respond. */
    private boolean waits;

    /** Whether the host reports a full disk. */
    private boolean isFull;

    /** The index of the last reported configuration. */
    private long configuration;

    /** Why storage replaced the replica with a new incarnation; null if it did not. */
    private @Nullable Fault resetCause;

    /** Must be called before the host uses the disk. */
    HostMonitor(SimulatedMachine machine, SimulatedCluster cluster) {
        this.machine = machine;
        this.cluster = cluster;
        this.time = cluster.time();
        this.node = machine.node();
        this.checker = cluster.safety().listener(node);
        this.disk = machine.disk().faults();
        this.injectedBefore = disk.injected();
        this.refusedBefore = disk.refused();
    }

    /** Returns whether the replica has halted or the host failed to start. */
    boolean isStopped() {
        return stopped;
    }

    /** Returns whether the group still lists an incarnation of this node whose data is lost. */
    boolean isAmnesiac() {
        return amnesiac;
    }

    /** Records that the replica is being reopened, which may fail on a full disk as a start may. */
    void opensAgain() {
        running = false;
    }

    void recovered(RecoveredReplica replica) {
        resetCause = replica.beganAnew();
    }

    /**
     * Returns whether the replica can repair this corruption from its peers and remain a member.
     * The code alone does not tell, because a replica that was reset warns with the same codes.
     */
    private boolean isRepairable(Fault warning) {
        return CORRUPTION_CODES.contains(warning.code())
                && warning.code() != Fault.Code.AMNESIA
                && !warning.equals(resetCause);
    }

    void notStarted(IOException why) {
        stoppedBy(faultOf(why), why);
    }

    @Override
    public void roleChanged(GroupId of, Role role, long term, @Nullable NodeId leader) {
        if (role == Role.HALTED) {
            return; // it may never have run, and halted() follows
        }
        time.trace().add(term * 31 + role.name().hashCode());
        running = true;
        Fault forgotten = machine.recordedFault().fault();
        if (forgotten != null) {
            time.fail(new SimulationError(node + " runs again although it reported " + forgotten));
        }
        if (role != Role.FOUNDING) {
            machine.markBootstrapped();
        }
        if (role == Role.LEADER && !cluster.isInitialVoter(machine)) {
            time.sometimes().hit("spare host leads");
        }
        time.recent()
                .note(
                        () ->
                                node
                                        + " is "
                                        + role
                                        + " in term "
                                        + term
                                        + (leader == null
                                                ? ", no known leader"
                                                : ", leader " + leader));
        checker.roleChanged(of, role, term, leader);
    }

    @Override
    public void leadershipTaken(GroupId of, long term) {
        time.trace().add(term);
        time.recent().note(() -> node + " became leader in term " + term);
        checker.leadershipTaken(of, term);
    }

    @Override
    public void leadershipLost(GroupId of, long term) {
        time.recent().note(() -> node + " lost leadership in term " + term);
        checker.leadershipLost(of, term);
    }

    @Override
    public void statesDiffer(GroupId of, long index, String evidence) {
        time.sometimes().hit("states differ");
        time.recent().note(() -> "states differ at " + index + ": " + evidence);
        if (cluster.machines().stream().noneMatch(SimulatedMachine::wasFlipped)) {
            time.fail(new SimulationError("states differ at " + index + ": " + evidence));
        }
    }

    @Override
    public void warned(GroupId of, @Nullable Fault fault) {
        time.recent().note(() -> node + " warning: " + (fault == null ? "cleared" : fault));
        boolean waited = waits;
        waits = fault != null && fault.code() == Fault.Code.FOUNDING_WAITS;
        if (waits || (waited && fault == null)) {
            return;
        }
        boolean repairs = fault != null && isRepairable(fault);
        if (fault != null
                && !machine.isCorrupt()
                && !machine.isRebuilt()
                && !(repairs && sawInjectedError())) {
            time.fail(new SimulationError(node + " reported an unexpected warning: " + fault));
        }
        if (repairs) {
            time.sometimes().hit("damaged entries found");
        } else if (fault != null) {
            time.sometimes().hit("wiped node is warned of its amnesia");
        } else {
            time.sometimes()
                    .hit(amnesiac ? "wiped node is a member again" : "damaged entries repaired");
        }
        amnesiac = fault != null && !repairs;
    }

    @Override
    public void configurationChanged(GroupId of, Configuration now) {
        time.trace().add(now.index() * 31 + (now.committed() ? 1 : 0));
        time.recent().note(() -> node + " has " + now);
        if (now.index() < configuration) {
            time.sometimes().hit("configuration taken back");
        }
        configuration = now.index();
        if (now.membership().isJoint()) {
            time.sometimes()
                    .hit(now.committed() ? "joint configuration committed" : "joint configuration");
        }
        checker.configurationChanged(of, now);
    }

    @Override
    public void runsOnWitness(GroupId of, boolean now) {
        time.recent().note(() -> node + (now ? " runs" : " doesn't run") + " on the witness");
        checker.runsOnWitness(of, now);
    }

    @Override
    public void sleeps(GroupId of, boolean now) {
        time.trace().add(now ? 1 : 0);
        time.recent().note(() -> node + (now ? " sleeps" : " wakes"));
        time.sometimes()
                .hit((machine.leads() ? "leader " : "follower ") + (now ? "sleeps" : "wakes"));
    }

    @Override
    public void hostSuspected(NodeId host, int quiescentGroups) {
        time.recent().note(() -> node + " suspects " + host);
        time.sometimes().hit("sleeper suspects the host of its leader");
    }

    @Override
    public void diskFull(@Nullable Fault fault) {
        time.recent().note(() -> node + (fault == null ? " has free space again" : ": " + fault));
        if (fault != null && !sawDiskFull()) {
            time.fail(
                    new SimulationError(
                            node + " reported a full disk despite free space: " + fault));
        }
        if (fault == null && isFull) {
            time.sometimes().hit("full disk: goes on without a restart");
        }
        isFull = fault != null;
        time.sometimes()
                .hit(
                        fault == null
                                ? "full disk: room again"
                                : machine.leads()
                                        ? "full disk: of a leader"
                                        : "full disk: of another");
        checker.diskFull(fault);
    }

    @Override
    public void snapshotTaken(GroupId of, LogPosition at) {
        time.recent().note(() -> node + " took a snapshot at " + at);
        checker.snapshotTaken(of, at);
    }

    @Override
    public void snapshotFailed(GroupId of, LogPosition at, Throwable why) {
        time.recent().note(() -> node + " failed to take a snapshot at " + at + ": " + why);
        checker.snapshotFailed(of, at, why);
    }

    @Override
    public void snapshotInstalled(GroupId of, LogPosition at) {
        time.recent().note(() -> node + " installed a snapshot at " + at);
        checker.snapshotInstalled(of, at);
    }

    @Override
    public void halted(GroupId of, Fault fault) {
        time.recent().note(() -> node + " halts: " + fault);
        if (!machine.isRemoving()) {
            if (machine.recordedFault().fault() != null) {
                time.sometimes().hit("halted replica stays halted after a restart");
            }
            machine.recordedFault().reported(fault, sawInjectedError() || sawDiskFull());
        }
        stoppedBy(fault, new SimulationError("the replica halted"));
        checker.halted(of, fault);
    }

    /** Returns whether an I/O error was injected into this process. */
    private boolean sawInjectedError() {
        return disk.injected() > injectedBefore;
    }

    /** Returns whether this process hit a full or read-only disk. */
    private boolean sawDiskFull() {
        return disk.refused() > refusedBefore;
    }

    private static Fault faultOf(IOException e) {
        return e instanceof StorageException named
                ? named.fault()
                : new Fault(Fault.Code.STORAGE_FAILED, String.valueOf(e.getMessage()));
    }

    /** Fails the run unless an injected fault explains the stop. */
    private void stoppedBy(Fault fault, Throwable error) {
        if (machine.isCorrupt() && CORRUPTION_CODES.contains(fault.code())) {
            // Corruption found at run time is found again at the next start, which recovers from
            // it.
            boolean again =
                    fault.code() == Fault.Code.STORAGE_FAILED && sawInjectedError()
                            || FOUND_AGAIN.contains(fault.code()) && running
                            || machine.recordedFault().awaitsRestart();
            time.sometimes().hit("damaged disk refused: " + fault.code());
            time.recent().note(() -> node + " stopped on a corrupt disk: " + fault);
            stopped = true;
            if (!again) {
                machine.lost();
            }
        } else if (fault.code() == Fault.Code.DISK_FULL && !running && sawDiskFull()) {
            // A disk that refuses even overwrites prevents a start. A running host must continue.
            time.sometimes().hit("full disk: not started");
            time.recent().note(() -> node + " failed to start: " + fault);
            stopped = true;
        } else if (fault.code() == Fault.Code.STORAGE_FAILED && sawInjectedError()) {
            time.sometimes().hit("stopped by a failing disk");
            time.recent().note(() -> node + " stops: " + fault);
            stopped = true;
        } else if (fault.code() == Fault.Code.STATE_DIVERGED && machine.wasFlipped()) {
            // The divergence may have been detected before a snapshot replaced the corrupt state.
            time.sometimes().hit("diverged replica stopped");
            time.recent().note(() -> node + " stops: " + fault);
            stopped = true;
        } else {
            time.fail(new SimulationError(node + " stopped: " + fault, error));
        }
    }
}
