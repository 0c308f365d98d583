package dev.lockstep.raft.testkit.host;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.engine.MachineClock;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.engine.disk.SimulatedDisk;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A machine whose disk, clock and fault history survive restarts. Each boot creates a new {@link
 * SimulatedHost}.
 */
public final class SimulatedMachine {
    private final SimulatedCluster cluster;
    private final VirtualTime time;
    private final NodeId node;

    /** Null for a witness. */
    private final @Nullable Supplier<StateMachine> application;

    private final SeededRandom random;
    private final SimulatedDisk disk;

    /** The application's own durable store, or null if it has none. */
    private final @Nullable SimulatedStore store;

    private final MachineClock clock;
    private int boots;

    /** The current or last process; null before the first boot. */
    private @Nullable SimulatedHost host;

    private boolean held;
    private boolean corrupt;
    private boolean rebuilt;
    private boolean lost;
    private boolean everFlipped;
    private boolean bootstrapped;
    private boolean nextVersion;
    private final RecordedFault recordedFault = new RecordedFault();

    SimulatedMachine(
            SimulatedCluster cluster, NodeId node, @Nullable Supplier<StateMachine> application) {
        this.application = application;
        this.cluster = cluster;
        this.time = cluster.time();
        this.node = node;
        this.random = time.random().fork("machine " + node);
        this.disk = new SimulatedDisk(time, node.value());
        ClusterSetup setup = cluster.setup();
        long drift = setup.maxDriftPpm();
        this.clock =
                new MachineClock(
                        time,
                        random.nextLong(1L << 61) - (1L << 60),
                        drift == 0 ? 0 : random.nextLong(-drift, drift + 1),
                        drift == 0 ? 0 : random.nextLong(-100_000, 100_000));
        this.store =
                setup.ownState()
                        ? new SimulatedStore(
                                random.fork("own state"), time.sometimes(), disk::isRestricted)
                        : null;
        if (drift > 0) {
            time.sometimes().hit("clock that drifts");
        }
        disk.faults().setLatency(setup.disk());
        disk.keepNamesInOrder(setup.namesKeptInOrder());
        disk.copyOnWrite(setup.copyOnWrite());
    }

    public NodeId node() {
        return node;
    }

    public SimulatedDisk disk() {
        return disk;
    }

    public MachineClock clock() {
        return clock;
    }

    public boolean isWitness() {
        return application == null;
    }

    /** Returns the state machine of the current process. */
    public StateMachine machine() {
        return Objects.requireNonNull(state()).unwrap();
    }

    private @Nullable FlippableMachine state() {
        return host == null ? null : host.state();
    }

    public boolean isUp() {
        return host != null && host.process().alive();
    }

    /** Returns whether a client in this process can make a call now. */
    public boolean isResponsive() {
        return host != null
                && host.process().alive()
                && !host.process().paused()
                && host.group() != null;
    }

    public @Nullable SimulatedProcess process() {
        return host == null ? null : host.process();
    }

    public @Nullable RaftGroup group() {
        return host == null ? null : host.group();
    }

    public boolean leads() {
        RaftGroup open = group();
        return isUp() && open != null && open.status().role() == Role.LEADER;
    }

    /** Returns the replica's term, or 0 if none is open. */
    public long term() {
        RaftGroup open = group();
        return open == null ? 0 : open.status().term();
    }

    /** Returns whether this is a leader whose commits depend on a witness. */
    public boolean runsOnWitness() {
        RaftGroup open = group();
        return isUp() && open != null && open.status().runsOnWitness();
    }

    /** Prevents or allows booting. */
    public void hold(boolean down) {
        held = down;
    }

    /** Corrupts the state hash until the next boot or snapshot restore. */
    public void flip(long bits) {
        FlippableMachine state = state();
        if (isUp() && state != null) {
            everFlipped = true;
            state.flip(bits);
        }
    }

    public boolean isFlipped() {
        FlippableMachine state = state();
        return state != null && state.isFlipped();
    }

    /** Returns whether the state was ever corrupted, in any process. */
    boolean wasFlipped() {
        return everFlipped;
    }

    /**
     * Marks the disk as corrupt, which permits the host to stop or fail to start with a fault code.
     */
    public void markCorrupt() {
        corrupt = true;
    }

    public boolean isCorrupt() {
        return corrupt;
    }

    public RecordedFault recordedFault() {
        return recordedFault;
    }

    /** Marks the machine as permanently unusable because of disk corruption. */
    void lost() {
        lost = true;
    }

    /** Returns whether the machine is permanently unusable or retired. */
    public boolean isLost() {
        return lost;
    }

    /** Stops the machine permanently. */
    public void retire() {
        kill();
        lost = true;
    }

    /** Kills and wipes a machine that is no longer a member; it returns as a new incarnation. */
    public void rebuild() {
        kill();
        wipe();
        cluster.safety().wiped(node);
        rebuilt = true;
    }

    /** Returns whether the replica was ever erased; old configurations may list its predecessor. */
    boolean isRebuilt() {
        return rebuilt;
    }

    /**
     * Removes the group from a running host that is no longer a member, and reopens it as a new
     * incarnation.
     *
     * @param isOut rechecks with the leader that this host is not a member
     * @return whether the removal was started
     */
    public boolean removeGroup(BooleanSupplier isOut) {
        SimulatedHost running = host;
        if (running == null || isStopped() || !isResponsive()) {
            return false;
        }
        rebuilt = true;
        recordedFault.stateReplaced();
        return running.removeGroup(isOut);
    }

    /** Returns whether the group is being removed, during which the host gets no requests. */
    public boolean isRemoving() {
        return host != null && host.isRemoving() && isUp();
    }

    /** Returns whether the group still lists an incarnation of this node whose data is lost. */
    public boolean isAmnesiac() {
        return host != null && host.watch().isAmnesiac();
    }

    /** Records that the replica has completed bootstrap. */
    public void markBootstrapped() {
        bootstrapped = true;
    }

    /** Returns whether the replica has ever completed bootstrap. */
    public boolean isBootstrapped() {
        return bootstrapped;
    }

    /** Returns whether the current process uses the {@code NextVersion} wire format. */
    boolean isNextVersion() {
        return nextVersion;
    }

    /** Starts a new process, unless one is running. */
    public void boot() {
        if (isUp() || held || lost) {
            return;
        }
        boots++;
        if (cluster.setup().upgrades()) {
            upgrade(random.fork("version " + boots).nextBoolean());
        }
        time.recent().note(() -> node + " boots");
        SimulatedHost next = new SimulatedHost(this, cluster);
        host = next;
        next.start(random, boots);
    }

    /** Creates the state machine for a replica that is being opened; returns null for a witness. */
    @Nullable FlippableMachine newState() {
        if (application == null) {
            return null;
        }
        if (store == null) {
            return new FlippableMachine(application.get());
        }
        store.crash();
        CheckpointFiles files = cluster.checkpoints();
        return new FlippableMachine(
                files == null
                        ? new StoredMachine(application, store)
                        : new StoredCheckpointMachine(application, store, files, node));
    }

    /** Erases the disk and the application's own store. */
    public void wipe() {
        disk.wipe();
        recordedFault.stateReplaced();
        if (store != null) {
            store.clear();
        }
        CheckpointFiles files = cluster.checkpoints();
        if (files != null) {
            files.wipe(node);
        }
    }

    private void upgrade(boolean toNext) {
        if (boots > 1 && toNext != nextVersion) {
            time.sometimes().hit(toNext ? "upgraded in a restart" : "downgraded in a restart");
        }
        nextVersion = toNext;
    }

    /** Kills the process as SIGKILL does; unsynced writes survive. */
    public void kill() {
        time.recent().note(() -> node + " is killed");
        end();
        disk.kill();
    }

    /** Cuts the power; unsynced writes may be lost. */
    public void losePower() {
        time.recent().note(() -> node + " loses power");
        end();
        disk.losePower();
    }

    private void end() {
        if (host != null) {
            host.process().kill();
        }
    }

    /** Returns whether the replica has halted or failed to start, and needs a restart. */
    public boolean isStopped() {
        return host != null && host.watch().isStopped();
    }
}
