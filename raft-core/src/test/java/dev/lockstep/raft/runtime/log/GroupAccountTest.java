package dev.lockstep.raft.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import org.junit.jupiter.api.Test;

class GroupAccountTest {
    private final MemoryBudget budget = new MemoryBudget(32 << 20);

    private GroupAccount open() {
        return new GroupAccount(budget, MemoryUse.REQUESTS);
    }

    private static long fill(GroupAccount account) {
        long held = 0;
        while (account.allows(held, 1024)) {
            held += 1024;
            account.set(held);
        }
        return held;
    }

    @Test
    void stuckGroupsLeaveMemoryForALargeCommandOfAnother() {
        for (int i = 0; i < 100; i++) {
            assertThat(fill(open())).isPositive();
        }
        assertThat(open().allows(0, 1 << 20)).isTrue();
    }

    @Test
    void smallCommandFitsWhenNothingIsFree() {
        budget.account(MemoryUse.REQUESTS).charge(budget.limitBytes());
        assertThat(open().allows(0, 1024)).isTrue();
        assertThat(open().allows(0, 8192)).isTrue();
        assertThat(open().allows(8192, 1)).isFalse();
        assertThat(open().allows(0, 1 << 20)).isFalse();
    }

    @Test
    void reservationThatIsNotTakenOverIsReleased() {
        GroupAccount account = open();
        account.set(1 << 20);
        MemoryBudget.Account reservation = budget.account(MemoryUse.REQUESTS);
        reservation.charge(1 << 20);

        account.set(2 << 20, reservation);

        assertThat(budget.usedBytes()).isEqualTo(2 << 20);
    }

    @Test
    void loanOfAReservationIsNotGrantedTwice() {
        MemoryBudget.Account reservation = budget.account(MemoryUse.REQUESTS);
        assertThat(reservation.tryCharge(16 << 20)).isTrue();
        GroupAccount account = open();

        account.set(16 << 20, reservation);

        assertThat(budget.usedBytes()).isEqualTo(16 << 20);
        assertThat(open().allows(0, 16 << 20)).isFalse();
        assertThat(open().allows(0, 8 << 20)).isTrue();
        account.set(0);
        assertThat(open().allows(0, 16 << 20)).isTrue();
    }

    @Test
    void essentialCommandsHaveABoundedAllowance() {
        GroupAccount account = open();
        long full = fill(account);
        long held = full;
        while (account.allowsEssential(held, 1024)) {
            held += 1024;
            account.set(held);
        }
        assertThat(held - full).isEqualTo(256 << 10);
    }

    @Test
    void closedAccountChargesNothing() {
        GroupAccount account = open();
        account.set(10_000);
        assertThat(budget.usedBytes()).isEqualTo(8192);
        account.close();
        account.set(20_000);
        assertThat(budget.usedBytes()).isZero();
    }
}
