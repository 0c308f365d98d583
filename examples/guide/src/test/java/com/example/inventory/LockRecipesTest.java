package com.example.inventory;

import static com.example.inventory.CoordinationHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.inspect.LockKind;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the samples of locks and elections with holders that pause, hang or shut down. */
@Tag("slow")
class LockRecipesTest {
    @AutoClose private final CoordinationHost host = new CoordinationHost();
    @AutoClose private final FencedStock stock = FencedStock.inMemory();

    @Test
    void holderThatPausesAfterItsReadCannotOverwriteItsSuccessor() {
        AtomicBoolean overtaken = new AtomicBoolean();
        LongConsumer paused =
                token -> {
                    FencedStock.Access stale = readApples(token);
                    host.revoke(LockKind.LOCK, "restock", token);
                    Locks.restock(host.member(), next -> overtake(stale, next));
                    overtaken.set(true); // the failure of unlock() would hide that of an assertion
                };

        assertThatThrownBy(() -> Locks.restock(host.client(), paused))
                .isInstanceOf(LockLostException.class);
        assertThat(overtaken).isTrue();
        assertThat(stock.applesSold()).isEqualTo(1);
    }

    @Test
    void unlockReportsALossAlthoughTheSaleHasCommitted() {
        LongConsumer paused =
                token -> {
                    sell(token);
                    host.revoke(LockKind.LOCK, "restock", token);
                    Locks.restock(host.member(), this::sell);
                };

        assertThatThrownBy(() -> Locks.restock(host.client(), paused))
                .isInstanceOf(LockLostException.class);
        assertThat(stock.applesSold()).isEqualTo(2);
    }

    @Test
    void forgottenLockPassesOnAfterItsMaximumHoldTime() {
        FencedLock forgotten = host.client().lock("restock", Duration.ofMillis(100));
        forgotten.lock();

        Locks.restock(host.member(), this::sell);

        assertThatThrownBy(forgotten::token).isInstanceOf(LockLostException.class);
    }

    @Test
    void lockWaitsThroughAnOutage() throws Exception {
        Coordination client = host.client();
        Locks.restock(client, this::sell);
        host.disconnectClients();
        FutureTask<Boolean> sale = new FutureTask<>(() -> Locks.restock(client, this::sell), true);
        new Thread(sale).start();

        host.restart();

        sale.get();
        assertThat(stock.applesSold()).isEqualTo(2);
    }

    @Test
    void deposedLeaderIsFencedAndIsElectedAgainAfterItsSuccessorCloses() {
        AtomicLong first = new AtomicLong();
        AtomicLong second = new AtomicLong();
        Runnable firstJob = Locks.leaderOnly(host.client(), first::set);
        long deposed = awaitRun(firstJob, first);
        Coordination successor = host.client();
        Runnable secondJob = Locks.leaderOnly(successor, second::set);
        eventually(
                "the successor queues",
                () ->
                        !host.member()
                                .inspector()
                                .lock(LockKind.ELECTION, "reports")
                                .join()
                                .orElseThrow()
                                .waiters()
                                .isEmpty());
        FencedStock.Access stale = readApples(deposed);

        host.revoke(LockKind.ELECTION, "reports", deposed);
        overtake(stale, awaitRun(secondJob, second));
        first.set(0);
        firstJob.run();
        assertThat(first).as("the deposed instance skips its job").hasValue(0);

        successor.close();
        assertThat(awaitRun(firstJob, first)).isGreaterThan(second.get());
    }

    private static long awaitRun(Runnable job, AtomicLong token) {
        eventually(
                "the job runs",
                () -> {
                    job.run();
                    return token.get() != 0;
                });
        return token.get();
    }

    private void sell(long token) {
        assertThat(stock.sell(FencedStock.SALE, token, "apple")).isTrue();
    }

    /** Runs a sale up to its last statement, the write. */
    private FencedStock.Access readApples(long token) {
        FencedStock.Access sale = stock.access(FencedStock.SALE, "apple", token);
        for (int step = 1; step < FencedStock.SALE.size(); step++) {
            sale.step();
        }
        return sale;
    }

    /** Lets the stale write arrive between the successor's read and write. */
    private void overtake(FencedStock.Access stale, long token) {
        FencedStock.Access valid = readApples(token);
        assertThat(stale.finish()).as("the stale write is accepted").isFalse();
        assertThat(valid.finish()).isTrue();
    }
}
