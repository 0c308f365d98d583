package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.inspect.LatchInfo;
import dev.lockstep.raft.coordination.simulation.CoordinationSimulation;
import dev.lockstep.raft.coordination.simulation.SimulatedClient;
import dev.lockstep.raft.model.NotDone;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class CountDownLatchTest {
    @Test
    void opensAtZeroAndOnlyThenCanBeSetAgain() {
        try (var sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            DistributedCountDownLatch latch = client.coordination().countDownLatch("l");
            DistributedCountDownLatch other = client.coordination().countDownLatch("l2");
            assertThatIllegalArgumentException().isThrownBy(() -> latch.trySetCount(0));
            client.call(
                    () -> {
                        assertThat(latch.await(Duration.ZERO)).isTrue();
                        assertThat(latch.countDown()).isZero();
                        assertThat(latch.trySetCount(2)).isTrue();
                        assertThat(latch.trySetCount(5)).isFalse();
                        CompletableFuture<Void> opened = latch.awaitAsync();
                        CompletableFuture<Boolean> second = latch.awaitAsync(Duration.ofHours(1));
                        latch.awaitAsync().cancel(false);
                        assertThat(latch.countDown()).isOne();
                        other.trySetCount(1);
                        other.countDown();
                        assertThat(latch.await(Duration.ofSeconds(2))).isFalse();
                        assertThat(opened).isNotDone();
                        assertThat(client.join(latch.countDownAsync())).isZero();
                        client.join(opened);
                        assertThat(client.join(second)).isTrue();

                        assertThat(latch.trySetCount(1)).isTrue();
                        CompletableFuture<Void> pending = latch.awaitAsync();
                        assertThat(latch.await(Duration.ZERO)).isFalse();
                        client.coordination().close();
                        assertThatThrownBy(() -> client.join(pending))
                                .hasCauseInstanceOf(NotDone.class);
                        return true;
                    });
        }
    }

    @Test
    void deletionReleasesWaitersAndLeavesOtherNames() {
        try (var sim = new CoordinationSimulation(1)) {
            SimulatedClient client = sim.client();
            Coordination coordination = client.coordination();
            Inspector inspector = coordination.inspector();
            client.call(
                    () -> {
                        for (String name : List.of("a", "job/1", "job/2", "job/3", "z")) {
                            coordination.countDownLatch(name).trySetCount(8);
                        }
                        DistributedCountDownLatch latch = coordination.countDownLatch("job/3");
                        CompletableFuture<Void> opened = latch.awaitAsync();
                        assertThat(latch.delete()).isTrue();
                        client.join(opened);
                        assertThat(latch.delete()).isFalse();

                        assertThat(client.join(inspector.latches("job/", "job/1", 9)).items())
                                .containsExactly(new LatchInfo("job/2", 8));
                        assertThat(client.join(inspector.deleteLatches("job/", "", 9)).items())
                                .hasSize(2);
                        assertThat(client.join(inspector.latches("", "", 9)).items())
                                .containsExactly(new LatchInfo("a", 8), new LatchInfo("z", 8));
                        return true;
                    });
        }
    }

    @Test
    void waiterSeesAZeroThatIsFollowedAtOnceByANewCount() {
        try (var sim = new CoordinationSimulation(1)) {
            DistributedCountDownLatch latch = sim.client().coordination().countDownLatch("l");
            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                calls.add(latch.trySetCountAsync(1));
                calls.add(latch.awaitAsync());
                calls.add(latch.countDownAsync());
            }
            calls.add(latch.trySetCountAsync(1));
            CompletableFuture<Void> last = latch.awaitAsync();
            sim.pass(Duration.ofSeconds(5));
            assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
            assertThat(last).isNotDone();
        }
    }

    @Test
    void clientThatMayNotWriteWaitsThroughAPauseInWhichTheLatchIsSetAgain() {
        try (var sim = new CoordinationSimulation(1)) {
            SimulatedClient writer = sim.client();
            SimulatedClient reader = sim.client();
            reader.refuse(command -> true);
            DistributedCountDownLatch latch = writer.coordination().countDownLatch("l");
            writer.call(() -> latch.trySetCount(1));
            CompletableFuture<Void> opened = reader.coordination().countDownLatch("l").awaitAsync();
            sim.pass(Duration.ofSeconds(1));
            assertThat(opened).isNotDone();
            List<CompletableFuture<?>> writes =
                    List.of(latch.countDownAsync(), latch.trySetCountAsync(1));
            reader.pauseFor(Duration.ofSeconds(5));
            assertThat(writes).allMatch(CompletableFuture::isDone);
            sim.await("the waiter returns", opened::isDone);
            assertThat(opened).isCompleted();
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("dev.lockstep.raft.coordination.simulation.CoordinationSimulation#seeds")
    void latchIsLinearizable(long seed) {
        try (var sim = new CoordinationSimulation(seed)) {
            RecordedCalls<Integer> calls = new RecordedCalls<>(sim);
            for (int i = 0; i < 3; i++) {
                int id = i;
                SimulatedClient client = sim.client();
                DistributedCountDownLatch latch = client.coordination().countDownLatch("l");
                client.spawn(
                        () -> {
                            while (sim.running()) {
                                switch (sim.random().nextInt(4)) {
                                    case 0 -> calls.read(id, "get", latch::getCount, n -> n);
                                    case 1 ->
                                            calls.write(
                                                    id,
                                                    "set",
                                                    () -> latch.trySetCount(3),
                                                    n -> n == 0,
                                                    n -> n == 0 ? 3 : n);
                                    default -> countDown(calls, id, latch);
                                }
                                client.sleep(sim.upTo(Duration.ofSeconds(3)));
                            }
                            for (int left = 3; left > 0; left--) {
                                countDown(calls, id, latch);
                            }
                        });
            }
            SimulatedClient waiter = sim.client();
            DistributedCountDownLatch latch = waiter.coordination().countDownLatch("l");
            waiter.spawn(
                    () -> {
                        while (sim.running()) {
                            calls.read(
                                    3,
                                    "await",
                                    () -> waiter.join(latch.awaitAsync()) == null,
                                    n -> n == 0);
                            waiter.sleep(sim.upTo(Duration.ofSeconds(3)));
                        }
                    });
            sim.run(Duration.ofSeconds(40));
            calls.assertLinearizable(0);
        }
    }

    private static void countDown(
            RecordedCalls<Integer> calls, int id, DistributedCountDownLatch latch) {
        calls.write(
                id,
                "count down",
                latch::countDown,
                n -> Math.max(0, n - 1),
                n -> Math.max(0, n - 1));
    }
}
