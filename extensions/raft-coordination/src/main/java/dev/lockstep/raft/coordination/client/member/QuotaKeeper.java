package dev.lockstep.raft.coordination.client.member;

import dev.lockstep.raft.coordination.client.Connection;
import dev.lockstep.raft.coordination.state.Quota;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupStatus;
import dev.lockstep.raft.node.RaftGroup;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a group's quota in line with its smallest member's budget. Confined to the loop. */
public final class QuotaKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaKeeper.class);
    private static final long CHECK_NANOS = 100_000_000;
    private static final int CHECKS_PER_EVICTION = 10;

    private final Connection connection;
    private final RaftGroup group;
    private final Quota quota;
    private boolean inFlight;
    private long checks;
    private long warnedBudgetBytes;

    public QuotaKeeper(Connection connection, RaftGroup group, Quota quota) {
        this.connection = connection;
        this.group = group;
        this.quota = quota;
    }

    /** Checks now, and then periodically until the connection closes. */
    public void run() {
        if (connection.isClosed()) {
            return;
        }
        connection.after(CHECK_NANOS, this::run);
        MemberCapabilities members = group.capabilities();
        quota.limitLocally(members.memoryBytes());
        GroupStatus status = group.status();
        if (inFlight || status.role() != Role.LEADER) {
            return;
        }
        long current = quota.bytes();
        long wanted = quota.wantedBytes(members);
        // A replica that is replaying its log may see a quota that has since been removed.
        boolean maySet = members.supports(MemberCapabilities.QUOTAS) || !isReplaying(status);
        if (wanted != current && maySet) {
            LOG.info(
                    "Changing the quota of group {} from {} to {} bytes (0 is none). Versions "
                            + "without quotas cannot apply this change",
                    group.id(),
                    current,
                    wanted);
            if (wanted != 0 && (current == 0 || wanted < current)) {
                warnOfSmallestMember(members, wanted);
            }
            propose(Quota.set(wanted));
        } else if (++checks % CHECKS_PER_EVICTION == 0 && areLimitersNearlyFull()) {
            // Only commands drop refilled buckets, and the checks of proposals may refuse them all.
            propose(LeaseTable.renew(List.of()));
        }
    }

    private void warnOfSmallestMember(MemberCapabilities members, long quotaBytes) {
        if (members.smallestMember() == null || members.memoryBytes() == warnedBudgetBytes) {
            return;
        }
        warnedBudgetBytes = members.memoryBytes();
        LOG.warn(
                "Member {} has a smaller memory budget ({} bytes) than others, which lowers the quota "
                        + "of group {} to {} bytes. Data is kept, but growth above the quota is "
                        + "refused. Raise memory-bytes or the heap on that member",
                members.smallestMember(),
                members.memoryBytes(),
                group.id(),
                quotaBytes);
    }

    private static boolean isReplaying(GroupStatus status) {
        return status.applied() < status.lastIndex();
    }

    private boolean areLimitersNearlyFull() {
        QuotaPool pool = QuotaPool.RATE_LIMITERS;
        return quota.usedBytes(pool) > pool.limitBytes(quota.effectiveBytes()) / 4 * 3;
    }

    private void propose(Payload command) {
        inFlight = true;
        connection.on(
                connection.propose(command),
                response -> inFlight = false,
                failure -> {
                    inFlight = false;
                    LOG.debug("A quota command failed and will be repeated", failure);
                });
    }
}
