package dev.lockstep.raft.coordination.client.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.lockstep.raft.runtime.LoggedLines;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks when a second callback starts before the first has returned, and on which thread. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallbackOverlapTest {
    private static final long NEVER_NANOS = TimeUnit.HOURS.toNanos(1);

    /** Two ticks more than it takes to count as slow. */
    private static final long SLOW_NANOS = 6 * Callbacks.TICK_NANOS;

    @AutoClose private final LoggedLines log = new LoggedLines(Callbacks.class, Level.WARN);
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private Callbacks callbacks = create(OverlapPolicy.byDefault(), NEVER_NANOS);

    @AfterEach
    void release() {
        released.complete(null);
        callbacks.close();
    }

    private static Callbacks create(OverlapPolicy policy, long hangNanos) {
        return new CallbackThreads("test", policy, 8, hangNanos, NEVER_NANOS);
    }

    private static CallbackSource watch() {
        return CallbackSource.listener("a watch");
    }

    private static CallbackSource election() {
        return CallbackSource.leadership("e", () -> true);
    }

    private CompletableFuture<Thread> run(CallbackSource source, Runnable task) {
        return CompletableFuture.supplyAsync(
                () -> {
                    task.run();
                    return Thread.currentThread();
                },
                each -> callbacks.execute(source, each));
    }

    private CompletableFuture<Thread> runEmpty() {
        return run(watch(), () -> {});
    }

    private static boolean isSlow(RunningCallback callback) {
        return callback.runningNanos() >= SLOW_NANOS;
    }

    private static void parkUntilSlow() {
        RunningCallback self = CallbackThread.currentCallback();
        await().pollInterval(Duration.ofMillis(10)).until(() -> isSlow(self));
    }

    private static void hang(CompletableFuture<?> until) {
        until.join();
    }

    private static CompletableFuture<Void> whenSlow() {
        RunningCallback self = CallbackThread.currentCallback();
        return CompletableFuture.runAsync(
                () -> await().pollInterval(Duration.ofMillis(10)).until(() -> isSlow(self)));
    }

    private static void blockInACallUntilSlow() {
        CallbackThread.setInBlockingCall(true);
        whenSlow().join();
        CallbackThread.setInBlockingCall(false);
    }

    private static void computeUntilSlow() {
        while (!isSlow(CallbackThread.currentCallback())) {
            Thread.onSpinWait();
        }
    }

    private static void lock() {
        ((CallbackThread) Thread.currentThread()).countLocks(1);
    }

    private CallbackFuture<Thread> call() {
        CallbackFuture<Thread> call = new CallbackFuture<>(callbacks);
        call.onDone(() -> {});
        return call;
    }

    private static void answer(CallbackFuture<Thread> call) {
        call.deliver(() -> call.complete(Thread.currentThread()));
    }

    private List<String> overlapWarnings() {

        return log.messages().stream()
                .filter(message -> message.contains("callbackOverlap"))
                .toList();
    }

    private void assertSerial(CallbackSource source, Runnable slow) {
        CompletableFuture<Thread> first = run(source, slow);
        assertThat(runEmpty().join()).isSameAs(first.getNow(null));
    }

    @Test
    void slowListenersAndStagesStaySerialAndOnOneThread() {
        assertSerial(watch(), CallbackOverlapTest::parkUntilSlow);
        assertSerial(CallbackSource.future(), CallbackOverlapTest::computeUntilSlow);
        assertThat(overlapWarnings()).isEmpty();
    }

    @Test
    void leadersWorkIsPassedWithOneWarningAndCallbacksReturnToTheirThread() {
        CompletableFuture<Thread> leader = run(election(), released::join);
        var unused = run(election(), released::join);
        Thread other = runEmpty().join();
        assertThat(overlapWarnings()).singleElement().asString().contains("election e", "NEVER");
        released.complete(null);
        assertThat(other).isNotSameAs(leader.join());
        await().until(() -> runEmpty().join().equals(leader.join()));
    }

    @Test
    void slowLeaderThatDelaysNothingIsNotWarnedOf() {
        run(election(), CallbackOverlapTest::parkUntilSlow).join();
        assertThat(overlapWarnings()).isEmpty();
    }

    @Test
    void slowLeaderKeepsTheThreadThatHoldsAnEarlierCallbacksLock() {
        run(watch(), CallbackOverlapTest::lock).join();
        assertSerial(election(), CallbackOverlapTest::parkUntilSlow);
    }

    @Test
    void callbacksStayOnALaterThreadThatHoldsALock() {
        CompletableFuture<Thread> leader = run(election(), released::join);
        Thread holder = run(watch(), CallbackOverlapTest::lock).join();
        released.complete(null);
        CallbackThread first = (CallbackThread) leader.join();
        await().until(() -> first.current == null);
        assertThat(runEmpty().join()).isSameAs(holder);
    }

    @Test
    void idleThreadEndsOnlyOnceItHoldsNoLock() throws InterruptedException {
        callbacks = new CallbackThreads("test", OverlapPolicy.byDefault(), 8, NEVER_NANOS, 1);
        Thread holder = run(watch(), CallbackOverlapTest::lock).join();
        holder.join(100);
        assertThat(runEmpty().join()).isSameAs(holder);
        ((CallbackThread) holder).countLocks(-1);
        holder.join();
    }

    @Test
    @Tag("slow")
    void hangIsPassedAndSoAreOthersLikeItButNotSlowOnes() {
        long hangNanos = 2 * SLOW_NANOS;
        callbacks = create(OverlapPolicy.byDefault(), hangNanos);
        CompletableFuture<Void> freed = new CompletableFuture<>();
        CompletableFuture<Thread> hung = run(watch(), () -> hang(freed));
        CompletableFuture<RunningCallback> alike = new CompletableFuture<>();
        var unused =
                run(
                        watch(),
                        () -> {
                            alike.complete(CallbackThread.currentCallback());
                            hang(released);
                        });
        assertThat(runEmpty().thenApply(thread -> alike.join().runningNanos()).join())
                .isLessThan(hangNanos);
        assertThat(overlapWarnings()).singleElement().asString().contains("hangs");
        assertSerial(watch(), CallbackOverlapTest::parkUntilSlow);

        freed.complete(null);
        CallbackThread first = (CallbackThread) hung.join();
        await().until(() -> first.current == null);
        assertSerial(watch(), () -> hang(whenSlow()));
    }

    @Test
    void neverPassesNeitherLeadersNorHangsButAllowsAWaitForAFuture() {
        callbacks = create(OverlapPolicy.never(), 1);
        assertSerial(election(), CallbackOverlapTest::parkUntilSlow);
        CallbackFuture<Thread> call = call();
        CompletableFuture<Thread> slow = run(watch(), CallbackOverlapTest::parkUntilSlow);
        answer(call);
        assertThat(call.join()).isSameAs(slow.getNow(null));

        CallbackFuture<Thread> awaited = call();
        CompletableFuture<Thread> waiter = run(watch(), awaited::join);
        answer(awaited);
        assertThat(waiter.join()).isNotSameAs(awaited.join());
    }

    @Test
    void whenSlowPassesAnyCallbackWithoutAWarning() {
        callbacks = create(OverlapPolicy.whenSlow(), NEVER_NANOS);
        CompletableFuture<Thread> blocked = run(watch(), released::join);
        runEmpty().join();
        assertThat(blocked).isNotDone();
        assertThat(overlapWarnings()).isEmpty();
    }

    @Test
    void onlyAnAwaitedFutureWithoutStagesOvertakesASlowCallback() {
        CompletableFuture<Thread> blocked = run(watch(), released::join);
        CompletableFuture<Thread> listener = runEmpty();
        CallbackFuture<Thread> staged = call();
        CallbackFuture<Thread> relayed = call();
        CompletableFuture<Thread> stage = staged.thenApply(thread -> thread);
        CompletableFuture<Void> relay = CompletableFuture.allOf(relayed);
        for (CallbackFuture<Thread> call : List.of(staged, relayed)) {
            answer(call);
            assertThat(call).failsWithin(Duration.ofMillis(1));
        }
        assertThat(stage).failsWithin(Duration.ofMillis(1));

        for (int i = 0; i < 2; i++) {
            CallbackFuture<Thread> plain = call();
            answer(plain);
            plain.orTimeout(1, TimeUnit.HOURS).join();
        }
        assertThat(List.of(blocked, listener, stage, relay)).noneMatch(CompletableFuture::isDone);
        assertThat(overlapWarnings()).isEmpty();
    }

    @Test
    void callbackMayWaitIndirectlyForItsOwnCallsWhileListenersStaySerial() {
        Runnable waits =
                () -> {
                    CallbackFuture<Thread> first = call();
                    answer(first);
                    CompletableFuture.allOf(
                                    first.thenCompose(
                                            thread -> {
                                                CallbackFuture<Thread> second = call();
                                                answer(second);
                                                return second;
                                            }))
                            .join();
                };
        assertSerial(watch(), waits);
        assertThat(overlapWarnings()).hasSize(1);
    }

    @Test
    void stageOfACallWaitsForItsCallerThatIsOnlySlow() {
        assertStageWaitsFor(CallbackOverlapTest::computeUntilSlow);
        assertStageWaitsFor(CallbackOverlapTest::blockInACallUntilSlow);
    }

    private void assertStageWaitsFor(Runnable slow) {
        CompletableFuture<CompletableFuture<Thread>> stage = new CompletableFuture<>();
        CompletableFuture<Thread> caller =
                run(
                        watch(),
                        () -> {
                            CallbackFuture<Thread> call = call();
                            stage.complete(call.thenApply(thread -> thread));
                            answer(call);
                            slow.run();
                        });
        assertThat(stage.join().join()).isSameAs(caller.join());
    }
}
