package dev.lockstep.raft.runtime.group;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.runtime.admin.Waiter;
import dev.lockstep.raft.runtime.backup.BackupStream;
import dev.lockstep.raft.runtime.backup.SpaceGuard;
import dev.lockstep.raft.runtime.proposal.AdmissionControl;
import dev.lockstep.raft.runtime.replica.Replica;
import dev.lockstep.raft.runtime.request.DerivedCall;
import dev.lockstep.raft.runtime.request.PendingRead;
import dev.lockstep.raft.runtime.request.RefusalCauses;
import dev.lockstep.raft.runtime.snapshot.BackupRequest;
import dev.lockstep.raft.runtime.turn.GroupContext;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.UUID;
import java.util.function.BiFunction;

/** Starts an online backup: a linearizable read barrier, then a request for a full snapshot. */
record BackupCall<T>(
        GroupContext group,
        GroupLifecycle lifecycle,
        AdmissionControl admission,
        HostIdentity host,
        BiFunction<BackupStream, SpaceGuard.Volumes, T> mapper,
        Waiter<T> waiter) {
    /** Called on the core loop. The deadline applies to the barrier only. */
    void start(Replica replica, long deadlineNanos) {
        if (replica.core().self().isWitness()) {
            waiter.fail(
                    new NotDone(
                            NotDone.Reason.WITNESS,
                            host.node()
                                    + " is a witness of group "
                                    + group.group()
                                    + " and has no state; take the backup on another host"));
            return;
        }
        PendingRead<Long> barrier =
                new PendingRead<>(
                        group.callbacks(),
                        group,
                        (index, response) -> index,
                        null,
                        group.clock().nanoTime(),
                        deadlineNanos,
                        admission.pendingBytes());
        barrier.bypassCallbackExecutor();
        DerivedCall.whenComplete(
                barrier.future(),
                waiter.future(),
                (index, cause) -> {
                    if (cause == null) {
                        lifecycle.submit(false, open -> snapshot(open, index), waiter::fail);
                    } else {
                        waiter.fail((RaftException) cause);
                    }
                });
        admission.accept(barrier.weightBytes());
        replica.reads().read(barrier, ReadLevel.LINEARIZABLE);
    }

    private void snapshot(Replica replica, long index) {
        Fault fault = replica.core().fault();
        if (fault != null) {
            waiter.fail(RefusalCauses.halted(fault));
            return;
        }
        Founding founding = replica.core().foundingState().founding();
        UUID origin = founding == null ? new UUID(0, 0) : founding.uuid(); // only for the audit
        SpaceGuard.Volumes volumes = replica.store()::volumes;
        replica.backup(
                new BackupRequest<>(
                        index,
                        host,
                        origin,
                        replica.core().term(),
                        group.clock().wallMillis(),
                        stream -> mapper.apply(stream, volumes),
                        waiter));
    }
}
