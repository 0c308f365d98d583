package dev.lockstep.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.runtime.apply.SessionMemory.Share;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SessionMemoryTest {
    private static final int KIB = 1 << 10;
    private static final int MIB = 1 << 20;

    /** The smallest member has half of this host's budget. */
    private static final MemberCapabilities MEMBERS =
            new MemberCapabilities(MemberCapabilities.CURRENT_LEVEL, 4 * MIB);

    private final SessionMemory memory = new SessionMemory(() -> 8 * MIB, members -> MEMBERS);

    private Share group(long usedBytes) {
        Share share = memory.newShare();
        share.update(usedBytes, 0);
        return share;
    }

    /** Returns how many results of this size a group can still retain. */
    private static int fill(Share share, int size) {
        int count = 0;
        while (count < 1000 && share.tryRetain(size)) {
            count++;
        }
        return count;
    }

    @Test
    void groupsWithSessionsShareAQuarterOfTheSmallestBudget() {
        Share share = group(MIB);
        group(0);
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(896 * KIB);
        Share second = group(MIB / 2);
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(448 * KIB);
        Share third = group(MIB / 4);
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(224 * KIB);
        second.update(0, 0);
        third.close();
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(896 * KIB);
    }

    @Test
    void groupsThatHoldLittleLeaveTheirSharesToTheOneThatNeedsThem() {
        for (int i = 0; i < 500; i++) {
            group(KIB);
        }
        Share busy = group(200 * KIB);
        assertThat(busy.wantedQuotaBytes(MEMBERS)).as("no quota yet").isZero();
        busy.update(300 * KIB, 0);
        assertThat(busy.wantedQuotaBytes(MEMBERS)).isEqualTo(448 * KIB);
    }

    @Test
    void groupsThatGrowUpToTheirQuotasStayWithinTheTotal() {
        List<Share> groups = Stream.generate(() -> group(0)).limit(20).toList();
        int changes = 0;
        for (int round = 0; round < 200; round++) {
            for (Share share : groups) {
                long quota = share.wantedQuotaBytes(MEMBERS);
                changes += quota == share.use().quotaBytes() ? 0 : 1;
                boolean grows = quota == 0 || share.usedBytes() < quota;
                share.update(share.usedBytes() + (grows ? 512 : 0), quota);
            }
        }
        assertThat(memory.usedBytes()).isBetween(900L * KIB, (long) MIB);
        assertThat(changes).isLessThan(5 * groups.size());
    }

    @Test
    void quotaThatIsHardlyUsedIgnoresTheOtherGroups() {
        Share share = group(0);
        share.update(KIB, 448 * KIB);
        Share other = group(900 * KIB);
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(448 * KIB);
        other.update(200 * KIB, 0);
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(448 * KIB);
    }

    @Test
    void quotaHasAMinimumHoweverManyGroupsThereAre() {
        for (int i = 0; i < 1000; i++) {
            group(2 * KIB);
        }
        assertThat(group(MIB).wantedQuotaBytes(MEMBERS)).isEqualTo(4 * KIB);
    }

    /** A quota in the log ends rollback. */
    @Test
    void firstQuotaWaitsUntilBothTheHostAndTheGroupAreHalfFull() {
        Share large = group(MIB / 2 - 2);
        Share small = group(1);
        assertThat(large.wantedQuotaBytes(MEMBERS)).isZero();
        small.update(2, 0);
        assertThat(large.wantedQuotaBytes(MEMBERS)).isEqualTo(768 * KIB);
        assertThat(small.wantedQuotaBytes(MEMBERS)).isZero();
    }

    @Test
    void quotaInForceFollowsTheBudgetEvenIfItIsHardlyUsed() {
        Share share = group(0);
        share.update(1, 4 * KIB);
        assertThat(share.wantedQuotaBytes(MEMBERS)).isEqualTo(896 * KIB);
    }

    @Test
    void olderMemberAllowsOnlyALowerQuota() {
        MemberCapabilities older = new MemberCapabilities(0, 4 * MIB);
        Share share = group(MIB);
        assertThat(share.wantedQuotaBytes(older)).isZero();
        share.update(MIB, MIB / 2);
        assertThat(share.wantedQuotaBytes(older)).isEqualTo(MIB / 2);
        share.update(MIB, 2 * MIB);
        assertThat(share.wantedQuotaBytes(older)).isEqualTo(896 * KIB);
    }

    @Test
    void hostRetainsThreeQuartersOfItsOwnBudget() {
        Share share = group(1);
        assertThat(fill(share, 64 * KIB)).isEqualTo(84);
        share.release(64 * KIB);
        assertThat(fill(share, 64 * KIB)).isOne();
        assertThat(fill(group(1), 64 * KIB)).as("in another group").isEqualTo(11);
    }

    @Test
    void hugeResultsCountTwice() {
        assertThat(fill(group(1), MIB)).isEqualTo(3);
    }

    @Test
    void closedGroupReturnsItsMemoryOnce() {
        Share closed = group(1);
        fill(closed, 64 * KIB);
        closed.close();
        closed.release(64 * KIB);
        assertThat(fill(group(1), 64 * KIB)).isEqualTo(84);
    }
}
