package dev.lockstep.raft.runtime.duty;

import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.apply.SessionMemory;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.turn.GroupContext;
import org.slf4j.Logger;

/** Decides when the leader proposes a group's session quota, as its sessions grow and shrink. */
final class SessionQuota implements Duty {
    private static final Logger LOG = Loggers.of(SessionQuota.class);

    // A check is due after this time or this growth.
    private static final long CHECK_NANOS = 10_000_000;
    private static final long CHECK_BYTES = 64 * 1024;

    /** Covers a restart, during which the other groups have not loaded their sessions yet. */
    private static final long RAISE_DELAY_NANOS = 10_000_000_000L;

    /** The pause before a proposal is repeated. */
    private static final long PAUSE_NANOS = 1_000_000_000;

    private final Leadership leader;
    private final GroupContext context;
    private final SessionMemory.Share share;

    // Confined to the apply thread.
    private long nextCheckNanos = Long.MIN_VALUE;
    private long checkedBytes;

    private boolean isCheckDue;
    private long pausedUntilNanos = Long.MIN_VALUE;
    private long raiseAtNanos = NEVER;
    private long proposedBytes;
    private long warnedBudgetBytes;

    SessionQuota(Leadership leader, SessionMemory.Share share) {
        this.leader = leader;
        this.context = leader.context();
        this.share = share;
        share.afterBatch(this::measure);
    }

    @Override
    public void stop() {
        share.afterBatch(null);
    }

    /** Runs on the apply thread. */
    private void measure() {
        long nowNanos = context.clock().nanoTime();
        long usedBytes = share.usedBytes();
        if (nowNanos >= nextCheckNanos || usedBytes >= checkedBytes + CHECK_BYTES) {
            nextCheckNanos = nowNanos + CHECK_NANOS;
            checkedBytes = usedBytes;
            leader.post(() -> isCheckDue = true);
        }
    }

    @Override
    public long run(long nowNanos) {
        if (isCheckDue) {
            isCheckDue = false;
            check(nowNanos);
        }
        return NEVER;
    }

    private void check(long nowNanos) {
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
        if (current == 0) {
            context.log()
                    .info(
                            LOG,
                            "Limiting the session results of group {} to {} bytes. Its members cannot "
                                    + "return to a version without quotas while the limit is in force or in their logs",
                            context.group(),
                            wanted);
        }
        leader.propose(EntryKind.SESSION_QUOTA, Payload.of(wanted));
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
}
