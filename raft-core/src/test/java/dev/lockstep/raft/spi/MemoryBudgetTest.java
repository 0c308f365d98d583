package dev.lockstep.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.lockstep.raft.spi.MemoryBudget.Account;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    private final MemoryBudget budget = new MemoryBudget(64 * MIB);

    private Account filled(MemoryUse use) {
        Account account = budget.account(use);
        while (account.tryCharge(1024)) {}
        return account;
    }

    private List<Account> exhaust(MemoryUse use) {
        List<Account> accounts = new ArrayList<>();
        while (budget.freeBytes(use) > 0) {
            Account account = filled(use);
            if (account.bytes() == 0) {
                account.charge(budget.freeBytes(use));
            }
            accounts.add(account);
        }
        return accounts;
    }

    @Test
    void usesReserveHalfOfTheBudget() {
        assertThat(Arrays.stream(MemoryUse.values()).mapToInt(use -> use.reservedParts).sum())
                .isEqualTo(MemoryUse.PARTS / 2);
    }

    @Test
    void exhaustedUseLeavesTheOthersTheirReserve() {
        exhaust(MemoryUse.OUTGOING);

        assertThat(budget.account(MemoryUse.OUTGOING).tryCharge(1)).isFalse();
        assertThat(budget.freeBytes(MemoryUse.APPLY)).isEqualTo(4 * MIB);
    }

    @Test
    void greedyAccountLeavesHalfForOthers() {
        long free = budget.freeBytes(MemoryUse.REQUESTS);

        assertThat(filled(MemoryUse.REQUESTS).bytes()).isEqualTo(free / 2);
        assertThat(filled(MemoryUse.REQUESTS).bytes()).isEqualTo(free / 4);
    }

    @ParameterizedTest
    @ValueSource(longs = {300_000, MIB, 5 * MIB, 30 * MIB, 100 * MIB})
    void largeChargesLeaveMemoryForABusyLightAccount(long bytes) {
        for (int i = 0; i < 1000; i++) {
            boolean unused = budget.account(MemoryUse.LOG).tryCharge(bytes);
        }
        assertThat(filled(MemoryUse.LOG).bytes()).isGreaterThan(128 << 10);
    }

    @Test
    void emptyAccountBorrowsFromThePoolWhenNothingIsFree() {
        budget.account(MemoryUse.LOG).charge(64 * MIB);
        long free = budget.freeBytes(MemoryUse.LOG);
        Account light = budget.account(MemoryUse.LOG);

        assertThat(light.tryCharge(MIB + 1)).isFalse();
        assertThat(light.tryCharge(MIB)).isTrue();
        assertThat(light.tryCharge(1)).isFalse();
        assertThat(budget.fits(MemoryUse.LOG, 0, MIB)).isFalse();
        assertThat(budget.fits(MemoryUse.LOG, 0, MIB / 2)).isTrue();
        assertThat(budget.freeBytes(MemoryUse.LOG)).isEqualTo(free);

        light.release(MIB);
        assertThat(budget.fits(MemoryUse.LOG, 0, MIB)).isTrue();
    }

    @Test
    void cacheShrinksAsOtherUsesGrow() {
        budget.account(MemoryUse.CACHE).charge(budget.freeBytes(MemoryUse.CACHE));
        assertThat(budget.usedBytes()).isEqualTo(16 * MIB);

        budget.account(MemoryUse.LOG).charge(14 * MIB);

        assertThat(budget.freeBytes(MemoryUse.CACHE)).isEqualTo(-4 * MIB);
    }

    @Test
    void oneChargeLargerThanTheBudgetIsGranted() {
        assertThat(budget.account(MemoryUse.LOG).tryCharge(100 * MIB)).isTrue();
        assertThat(budget.account(MemoryUse.LOG).tryCharge(100 * MIB)).isFalse();
        assertThat(budget.account(MemoryUse.LOG).tryCharge(MIB)).isTrue();
        assertThat(budget.account(MemoryUse.APPLY).tryCharge(100 * MIB)).isTrue();
    }

    @Test
    void waitersAreGrantedInOrderAsMemoryIsReleased() {
        Account holder = budget.account(MemoryUse.APPLY);
        holder.charge(40 * MIB);
        List<String> granted = new ArrayList<>();
        Account first = budget.account(MemoryUse.APPLY);
        Account closed = budget.account(MemoryUse.APPLY);
        first.chargeWhenFree(40 * MIB, () -> granted.add("first"));
        closed.chargeWhenFree(40 * MIB, () -> granted.add("closed"));
        budget.account(MemoryUse.APPLY).chargeWhenFree(40 * MIB, () -> granted.add("last"));
        closed.close();
        assertThat(granted).isEmpty();

        holder.release(40 * MIB);
        assertThat(granted).containsExactly("first");

        first.close();
        assertThat(granted).containsExactly("first", "last");
        assertThat(budget.usedBytes()).isEqualTo(40 * MIB);
    }

    @Test
    void waiterOverItsShareDoesNotDelayOthers() {
        List<String> granted = new ArrayList<>();
        filled(MemoryUse.APPLY).chargeWhenFree(MIB, () -> granted.add("greedy"));
        budget.account(MemoryUse.APPLY).chargeWhenFree(MIB, () -> granted.add("modest"));

        assertThat(granted).containsExactly("modest");
    }

    @Test
    void closedAccountIgnoresLateCalls() {
        Account account = filled(MemoryUse.RESULTS);
        account.close();

        account.release(1024);
        account.charge(4096);

        assertThat(account.tryCharge(1)).isFalse();
        assertThat(budget.usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void totalExceedsTheLimitOnlyByTheLoans(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        MemoryUse[] uses = MemoryUse.values();
        List<Account> accounts = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            accounts.add(budget.account(uses[i % uses.length]));
        }
        long peak = 0;
        for (int step = 0; step < 50_000; step++) {
            Account account = accounts.get(random.nextInt(accounts.size()));
            if (random.nextInt(4) == 0) {
                account.release(account.bytes());
            } else {
                boolean unused = account.tryCharge(random.nextLong(MIB));
            }
            peak = Math.max(peak, budget.usedBytes());
        }
        assertThat(peak).isBetween(60 * MIB, (64 + 3 * 2 + uses.length) * MIB);
    }

    @Test
    void limitBelowOneMebibyteIsRejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> new MemoryBudget(MIB - 1));
    }
}
