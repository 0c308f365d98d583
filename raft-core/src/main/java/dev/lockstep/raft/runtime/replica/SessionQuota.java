package dev.lockstep.raft.runtime.replica;

import dev.lockstep.raft.core.event.Event;
import dev.lockstep.raft.core.event.SnapshotEvent;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.apply.Applier;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.logging.Loggers;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Decides when the leader proposes a group's session quota. Confined to the apply thread. */
final class SessionQuota {
    private static final Logger LOG = Loggers.of(SessionQuota.class);

    // A check is due after this time or this growth.
    private static final long CHECK_NANOS = 10_000_000;
    private static final long CHECK_BYTES = 64 * 1024;

    /** Covers a restart, during which the other groups have not loaded their sessions yet. */
    private static final long RAISE_DELAY_NANOS = 10_000_000_000L;

    private static final long NEVER = Long.MAX_VALUE;

    /** The pause before a proposal is repeated. */
    private static final long PAUSE_NANOS = 1_000_000_000;

    private final ReplicaProposals proposals;
    private final GroupContext context;
    private final SessionMemory.Share share;
    private long nextCheckNanos = Long.MIN_VALUE;
    private long checkedBytes;
    private long pausedUntilNanos = Long.MIN_VALUE;
    private long raiseAtNanos = NEVER;
    private long proposedBytes;
    private long warnedBudgetBytes;

    private SessionQuota(
            GroupContext context, ReplicaProposals proposals, SessionMemory.Share share) {
        this.proposals = proposals;
        this.context = context;
        this.share = share;
    }

    /** Bounds a new replica's session results. Called before it receives any event. */
    static void install(
            CoreDriver driver,
            GroupContext context,
            ReplicaProposals proposals,
            Applier applier,
            SessionMemory memory) {
        Trigger trigger = new Trigger(context, proposals, memory);
        applier.limitSessions(
                trigger.share, () -> driver.post(new Event.Snapshots(new SnapshotEvent.Wanted())));
        context.view().sessionUse(trigger);
    }

    /** Creates the quota's state at the first check, which a group without sessions never has. */
    private static final class Trigger implements Runnable, Supplier<QuotaUse> {
        private final GroupContext context;
        private final ReplicaProposals proposals;
        private final SessionMemory.Share share;
        private @Nullable SessionQuota quota;

        Trigger(GroupContext context, ReplicaProposals proposals, SessionMemory memory) {
            this.context = context;
            this.proposals = proposals;
            this.share = memory.newShare(this);
        }

        @Override
        public void run() {
            if (quota == null) {
                quota = new SessionQuota(context, proposals, share);
            }
            quota.check();
        }

        @Override
        public QuotaUse get() {
            return share.use();
        }
    }

    private void check() {
        long nowNanos = context.clock().nanoTime();
        long usedBytes = share.usedBytes();
        if (context.view().roleView().role() != Role.LEADER
                || (nowNanos < nextCheckNanos && usedBytes < checkedBytes + CHECK_BYTES)) {
            return;
        }
        nextCheckNanos = nowNanos + CHECK_NANOS;
        checkedBytes = usedBytes;
        long current = share.use().quotaBytes();
        MemberCapabilities members = share.members(context.view().configuration());
        long wanted = share.wantedQuotaBytes(members);
        boolean raises = current != 0 && wanted > current;
        raiseAtNanos = raises ? Math.min(raiseAtNanos, nowNanos + RAISE_DELAY_NANOS) : NEVER;
        if (wanted == 0
                || (raises && nowNanos < raiseAtNanos)
                || wanted == current
                || (nowNanos < pausedUntilNanos && wanted >= proposedBytes)) {
            return;
        }
        proposedBytes = wanted;
        pausedUntilNanos = nowNanos + PAUSE_NANOS;
        if (!raises) {
            warnOfSmallestMember(members, wanted);
        }
        context.turn().post(() -> propose(wanted, current == 0));
    }

    /** Warns once per budget, because the quota also falls when other groups hold more. */
    private void warnOfSmallestMember(MemberCapabilities members, long quotaBytes) {
        if (members.smallestMember() == null || members.memoryBytes() == warnedBudgetBytes) {
            return;
        }
        warnedBudgetBytes = members.memoryBytes();
        context.log()
                .warn(
                        LOG,
                        "Member {} has a smaller memory budget ({} bytes) than others, which lowers the session "
                                + "quota of group {} to {} bytes. Results are kept, but session commands are "
                                + "refused above the quota. Raise memory-bytes or the heap on that member",
                        members.smallestMember(),
                        members.memoryBytes(),
                        context.group(),
                        quotaBytes);
    }

    /** Runs on the core loop. */
    private void propose(long bytes, boolean isFirst) {
        if (context.view().roleView().role() != Role.LEADER) {
            return;
        }
        if (isFirst) {
            context.log()
                    .info(
                            LOG,
                            "Limiting the session results of group {} to {} bytes. Its members cannot "
                                    + "return to a version without quotas while the limit is in force or in their logs",
                            context.group(),
                            bytes);
        }
        proposals.proposeAsLeader(EntryKind.SESSION_QUOTA, Payload.of(bytes));
    }
}
