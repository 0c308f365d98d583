package dev.lockstep.raft.runtime.proposal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.SuppliedClock;
import dev.lockstep.raft.runtime.log.HostLogMemory;
import dev.lockstep.raft.runtime.loop.CallbackBacklog;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.runtime.request.PendingBytes;
import dev.lockstep.raft.spi.MemoryBudget;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class AdmissionControlTest {
    private static final long MILLI = 1_000_000;

    private long nowNanos;
    private final PendingBytes pendingBytes = new PendingBytes(new LongAdder());
    private final DrainRate drainRate =
            new DrainRate(Duration.ofMillis(100), Duration.ofMillis(7), Duration.ofSeconds(10));
    private final MemoryBudget budget = new MemoryBudget(MemoryBudget.MIN_LIMIT_BYTES);
    private final GroupView view = new GroupView();
    private final AdmissionControl shedding =
            new AdmissionControl(
                    GroupId.of("g"),
                    new SuppliedClock(() -> nowNanos),
                    budget,
                    new HostLogMemory(budget, Integer.MAX_VALUE, Integer.MAX_VALUE),
                    RaftOptions::defaults,
                    view,
                    pendingBytes,
                    new CallbackBacklog(budget),
                    drainRate);

    @Test
    void rejectionsWithinAMillisecondShareAnException() {
        pendingBytes.add(990);
        Overloaded first = shedding.refusal(AdmissionControl.Limit.LEADER);
        pendingBytes.add(5);
        nowNanos = MILLI - 1;
        assertThat(shedding.refusal(AdmissionControl.Limit.LEADER)).isSameAs(first);
        assertThat(first.retryAfter()).isEqualTo(Duration.ofMillis(7));
        assertThat(first).hasMessageContaining("990 bytes").hasMessageContaining("group g");
    }

    @Test
    void laterRejectionGetsANewHint() {
        Overloaded first = shedding.refusal(AdmissionControl.Limit.LEADER);
        drainRate.update(0, 1_000, 0);
        drainRate.update(100, 1_000, 100 * MILLI);
        pendingBytes.add(1_000);
        nowNanos = 100 * MILLI;
        Overloaded later = shedding.refusal(AdmissionControl.Limit.LEADER);
        assertThat(later).isNotSameAs(first);
        assertThat(later.retryAfter()).isEqualTo(Duration.ofMillis(500));
    }

    @Test
    void sharedRejectionRetainsNoCallerState() {
        Overloaded shared = shedding.refusal(AdmissionControl.Limit.LEADER);
        shared.addSuppressed(new IllegalStateException());
        assertThat(shared.getSuppressed()).isEmpty();
        assertThat(shared.getStackTrace()).isEmpty();
    }

    @Test
    void overloadedLeaderIsRetriedBeforeTheClientHintElapses() {
        view.roleChanged(Role.FOLLOWER, 1, null);
        assertThat(shedding.expectedFromLeader(100)).isNull();

        shedding.refusedByLeader(Duration.ZERO, 0); // clients are told 7 ms
        nowNanos = MILLI / 4;
        assertThat(shedding.expectedFromLeader(100)).isNotNull();
        nowNanos = MILLI / 2;
        assertThat(shedding.expectedFromLeader(100)).isNull();
        assertThat(shedding.expectedFromLeader(100)).isNull();
    }

    @Test
    void leaderIgnoresAFormerLeadersRejection() {
        shedding.refusedByLeader(Duration.ZERO, 0);
        view.roleChanged(Role.LEADER, 2, null);
        assertThat(shedding.expectedFromLeader(100)).isNull();
    }

    /** A host that only forwards sees nothing of the leader's backlog. */
    @Test
    void remoteLeadersHintReachesClients() {
        view.roleChanged(Role.FOLLOWER, 1, null);
        shedding.refusedByLeader(Duration.ofSeconds(2), 0);
        assertThat(shedding.refusal(AdmissionControl.Limit.LEADER).retryAfter())
                .isEqualTo(Duration.ofSeconds(2));
        nowNanos = 125 * MILLI - 1;
        assertThat(shedding.expectedFromLeader(100)).isNotNull();
        nowNanos = 125 * MILLI;
        assertThat(shedding.expectedFromLeader(100)).isNull();
        nowNanos += MILLI; // the last exception is no longer shared
        assertThat(shedding.refusal(AdmissionControl.Limit.LEADER).retryAfter())
                .isEqualTo(Duration.ofMillis(7));
    }

    @Test
    void admittedBytesCountUntilTheViewShowsThem() {
        view.roleChanged(Role.LEADER, 2, null);
        long most = RaftOptions.defaults().maxUncommittedBytes();
        assertThat(shedding.admit(AdmissionControl.Kind.PROPOSAL, most - 100)).isNull();
        assertThat(shedding.expectedFromLeader(100)).isNull();
        assertThat(shedding.expectedFromLeader(101)).isNotNull();

        shedding.viewUpdated(0, 0); // after a batch that included none of it
        assertThat(shedding.expectedFromLeader(101)).isNotNull();
        shedding.taken(most - 100);
        shedding.viewUpdated(0, 0);
        assertThat(shedding.expectedFromLeader(101)).isNull();
    }

    @Test
    void rejectedProposalsDoNotHideAStall() {
        assertThat(shedding.admit(AdmissionControl.Kind.PROPOSAL, 100)).isNull();
        shedding.viewUpdated(0, nowNanos);

        assertThat(shedding.admit(AdmissionControl.Kind.PROPOSAL, 10_000)).isNull();
        pendingBytes.add(-10_000); // the leader rejects it
        nowNanos = 1_000 * MILLI;
        shedding.viewUpdated(10_000, nowNanos);

        assertThat(shedding.retryHint()).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void withdrawnProposalDoesNotCountAsUncommitted() {
        view.roleChanged(Role.LEADER, 2, null);
        long most = RaftOptions.defaults().maxUncommittedBytes();
        assertThat(shedding.admit(AdmissionControl.Kind.PROPOSAL, most)).isNull();
        shedding.withdrawn(most);
        assertThat(shedding.expectedFromLeader(100)).isNull();
    }
}
