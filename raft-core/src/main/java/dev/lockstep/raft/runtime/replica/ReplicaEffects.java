package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.RaftCore;
import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.log.FaultRecorder;
import dev.lockstep.raft.runtime.monitor.ReplicaMeter;
import dev.lockstep.raft.runtime.monitor.StatusPublisher;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs a core's effects in order, and tracks the role and leader that they announce. Confined to
 * the core loop.
 */
final class ReplicaEffects implements Effect.Runner {
    private final Replica replica;
    private final RaftCore core;
    private final GroupHandle handle;
    private final ReplicaRequests requests;
    private final ReplicaMessages messages;
    private final ReplicaWrites writes;
    private final StatusPublisher publisher;
    private final @Nullable ReplicaMeter meter;
    private Role role = Role.FOLLOWER;
    private @Nullable ReplicaId leader;
    private @Nullable Fault reportedFault;

    /** When the current drain started. */
    private long drainNanos;

    ReplicaEffects(
            Replica replica,
            RaftCore core,
            GroupHandle handle,
            ReplicaRequests requests,
            ReplicaMessages messages,
            ReplicaWrites writes,
            StatusPublisher publisher,
            @Nullable ReplicaMeter meter) {
        this.replica = replica;
        this.core = core;
        this.handle = handle;
        this.requests = requests;
        this.messages = messages;
        this.writes = writes;
        this.publisher = publisher;
        this.meter = meter;
    }

    Role role() {
        return role;
    }

    /** Returns the leader, or null if none is known. */
    @Nullable ReplicaId leader() {
        return leader;
    }

    void startDrain(long nowNanos) {
        drainNanos = nowNanos;
    }

    @Override
    public void persist(Effect.Persist effect) {
        writes.persist(effect, drainNanos);
    }

    @Override
    public void send(Effect.Send effect) {
        if (!effect.afterPersist() || !writes.holdBack(effect)) {
            messages.send(effect);
        }
    }

    @Override
    public void apply(Effect.Apply effect) {
        replica.apply(effect.entries());
    }

    @Override
    public void load(Effect.Load effect) {
        replica.loader().load(effect);
    }

    @Override
    public void admitted(Effect.Admitted effect) {
        if (meter != null) {
            for (int i = 0; i < effect.count(); i++) {
                LogPosition at = new LogPosition(effect.at().term(), effect.at().index() + i);
                meter.admitted(at, drainNanos);
            }
        }
        requests.admitted(effect);
    }

    @Override
    public void refused(Effect.Refused effect) {
        requests.refused(effect);
    }

    @Override
    public void forward(Effect.Forward effect) {
        requests.forward(effect);
    }

    @Override
    public void readReady(Effect.ReadReady effect) {
        requests.readReady(effect);
    }

    @Override
    public void readRefused(Effect.ReadRefused effect) {
        requests.readRefused(effect);
    }

    @Override
    public void transferAborted(Effect.TransferAborted effect) {
        replica.admin().transferAborted(effect);
    }

    @Override
    public void snapshots(Effect.Snapshots effect) {
        replica.runSnapshotTask(effect.work());
    }

    @Override
    public void changeDone(Effect.ChangeDone effect) {
        replica.admin().changeDone(effect);
    }

    @Override
    public void changeRefused(Effect.ChangeRefused effect) {
        replica.admin().changeRefused(effect);
    }

    @Override
    public void configurationChanged(Effect.ConfigurationChanged effect) {
        Configuration now =
                new Configuration(effect.index(), effect.membership(), effect.committed());
        publisher.configurationChanged(now);
        replica.admin().configurationChanged(now);

        handle.events().membershipChanged(now.membership().contains(core.self()));
    }

    @Override
    public void warned(Effect.Warned effect) {
        publisher.warned(effect.fault());
    }

    @Override
    public void statesDiffer(Effect.StatesDiffer effect) {
        publisher.statesDiffer(effect.index(), effect.evidence());
    }

    @Override
    public void roleChanged(Effect.RoleChanged effect) {
        if (role == Role.LEADER && effect.role() != Role.LEADER) {
            requests.leadershipLost();
            replica.admin().leadershipLost();
        }
        if (meter != null) {
            meter.roleChanged();
        }
        role = effect.role();
        replica.expireSessions(role == Role.LEADER);
        replica.scheduleCommands(role == Role.LEADER, effect.term());
        leader = effect.leader();
        requests.leaderChanged(leader, effect.term());
        publisher.roleChanged(role, effect.term(), leader);
        if (leader != null) {
            handle.catchUp().leaderKnown();
        }
        replica.admin().leaderChanged(role, leader);
    }

    @Override
    public void halt(Effect.Halt effect) {
        Fault fault = effect.fault();
        role = Role.HALTED;
        leader = null;
        if (FaultRecorder.isDurable(fault, core)) {
            handle.view().roleChanged(Role.FOLLOWER, core.term(), null); // until the report
            CompletableFuture<Void> unusedReport =
                    handle.coreLoop()
                            .faults()
                            .record(handle.group(), fault)
                            .thenAccept(recorded -> handle.turn().post(() -> report(recorded)));
        } else {
            report(fault);
        }
    }

    /** Returns the fault that halted the replica, or null until it may be reported. */
    @Nullable Fault reportedFault() {
        return reportedFault;
    }

    private void report(Fault fault) {
        reportedFault = fault;
        // Publish first, so that a client whose request fails finds the fault in the status.
        publisher.halted(fault, core.term());
        replica.failRequests(fault);
    }
}
