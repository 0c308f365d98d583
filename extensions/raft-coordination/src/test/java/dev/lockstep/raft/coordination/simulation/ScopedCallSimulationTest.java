package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.LockLostException;
import dev.lockstep.raft.coordination.Permit;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ScopedCallSimulationTest {
    @AutoClose private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedClient client = simulation.client();
    private final SimulatedClient other = simulation.client();
    private final FencedLock lock = client.coordination().lock("a");
    private final CompletableFuture<Permit> begun = new CompletableFuture<>();
    private final CompletableFuture<String> work = new CompletableFuture<>();

    private boolean isLocked() {
        return other.call(other.coordination().lock("a")::isLocked);
    }

    private CompletableFuture<String> start() {
        CompletableFuture<String> call =
                lock.withLockAsync(
                        permit -> {
                            begun.complete(permit);
                            return work;
                        });
        simulation.await("the work begins", begun::isDone);
        return call;
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        simulation.await("the call ends", call::isDone);
        return call.handle((value, failure) -> failure).join();
    }

    @Test
    void resultFollowsTheRelease() {
        CompletableFuture<String> call = start();
        assertThat(isLocked()).isTrue();
        assertThat(client.coordination().hasStandingWork()).isTrue();
        work.complete("done");
        assertThat(failureOf(call)).isNull();
        assertThat(call).isCompletedWithValue("done");
        assertThat(isLocked()).isFalse();
        assertThat(client.coordination().hasStandingWork()).isFalse();
    }

    @Test
    void cancellationAtAnyMomentLeavesNothingHeldAndReleasesNoRunningWork() {
        Set<Boolean> hadBegun = new HashSet<>();
        for (int micros = 0; micros < 12_000; micros += 60) {
            List<Permit> permits = new ArrayList<>();
            CompletableFuture<String> running = new CompletableFuture<>();
            CompletableFuture<String> call =
                    lock.withLockAsync(
                            permit -> {
                                permits.add(permit);
                                return running;
                            });
            simulation.pass(Duration.ofNanos(1000L * micros));
            call.cancel(true);
            int begunBefore = permits.size();
            hadBegun.add(begunBefore == 1);
            simulation.pass(Duration.ofMillis(100));
            assertThat(permits).hasSize(begunBefore).allMatch(Permit::isHeld);
            assertThat(running).isNotDone();
            assertThat(isLocked()).isEqualTo(begunBefore == 1);
            running.complete("stopped");
            simulation.pass(Duration.ofMillis(100));
            assertThat(isLocked()).isFalse();
        }
        assertThat(hadBegun).containsExactlyInAnyOrder(false, true);
    }

    @Test
    void failureOfTheFunctionReleases() {
        RuntimeException thrown = new IllegalStateException("broken");
        assertThat(failureOf(lock.withLockAsync(permit -> CompletableFuture.failedStage(thrown))))
                .isSameAs(thrown);
        assertThat(
                        failureOf(
                                lock.withLockAsync(
                                        permit -> {
                                            throw thrown;
                                        })))
                .isSameAs(thrown);
        assertThat(failureOf(lock.withLockAsync(permit -> null))).hasMessageContaining("no stage");
        assertThat(isLocked()).isFalse();
    }

    @Test
    void lossBeforeTheWorkSaysThatNothingRan() {
        CompletableFuture<Permit> granted = lock.acquireAsync();
        simulation.await("the grant", granted::isDone);
        client.link.cut();
        simulation.await("the lock is lost", granted.join().lost()::isDone);
        InvocationHandler lateGrant =
                (proxy, method, arguments) ->
                        method.isDefault()
                                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                                : granted;
        FencedLock late =
                (FencedLock)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {FencedLock.class},
                                lateGrant);
        assertThat(failureOf(late.withLockAsync(permit -> work)))
                .isInstanceOf(LockLostException.class)
                .hasMessageEndingWith("the function did not run");
    }

    @Test
    void lossDuringTheWorkFailsTheCall() {
        CompletableFuture<String> call = start();
        client.link.cut();
        simulation.await("the lock is lost", begun.join().lost()::isDone);
        assertThat(call).isNotDone();
        work.complete("too late");
        assertThat(failureOf(call)).isInstanceOf(LockLostException.class);
    }

    @Test
    void waitThatWouldDeadlockIsRefusedAndLeavesNothingHeld() {
        work.complete("done");
        CompletableFuture<Throwable> waiting =
                client.coordination()
                        .map("m")
                        .getAsync("k")
                        .thenApply(
                                value -> catchThrowable(lock.withLockAsync(permit -> work)::get));
        assertThat(failureOf(waiting)).isNull();
        assertThat(waiting.join())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("would deadlock");
        simulation.pass(Duration.ofMillis(100));
        assertThat(isLocked()).isFalse();
    }

    @Test
    void earlyReleaseByTheWorkIsNoLoss() {
        CompletableFuture<String> call = start();
        simulation.await("the release", begun.join().releaseAsync()::isDone);
        work.complete("done");
        assertThat(failureOf(call)).isNull();
    }
}
