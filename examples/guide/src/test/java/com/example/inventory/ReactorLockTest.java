package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.testkit.cluster.RaftCluster;
import dev.lockstep.raft.testkit.cluster.RaftClusterTest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** The manual's recipe for Reactor, with subscribers that cancel. */
@Tag("slow")
class ReactorLockTest {
    static <T> Mono<T> withLock(FencedLock lock, Function<Permit, Mono<T>> work) {
        return Mono.fromFuture(() -> lock.withLockAsync(permit -> work.apply(permit).toFuture()));
    }

    @RaftClusterTest(nodes = 1)
    void cancellationKeepsTheLockUntilTheWorkEnds(RaftCluster cluster) {
        try (Coordination coordination = open(cluster)) {
            FencedLock lock = coordination.lock("stock");
            var began = new CompletableFuture<Permit>();
            Sinks.Empty<Void> work = Sinks.empty();
            Disposable request =
                    withLock(
                                    lock,
                                    permit -> {
                                        began.complete(permit);
                                        return work.asMono();
                                    })
                            .subscribe();
            long token = began.join().token();

            request.dispose();

            assertThat(lock.tryLock()).isFalse();
            assertThat(work.tryEmitEmpty()).isEqualTo(Sinks.EmitResult.OK);
            assertThat(withLock(lock, next -> Mono.just(next.token())).block())
                    .isGreaterThan(token);
        }
    }

    @RaftClusterTest(nodes = 1)
    void cancelledRequestsLeaveNothingHeld(RaftCluster cluster) {
        try (Coordination coordination = open(cluster)) {
            FencedLock lock = coordination.lock("stock");
            long token = 0;
            for (int i = 0; i < 50; i++) {
                withLock(lock, permit -> Mono.just(permit.token())).subscribe().dispose();

                long next = withLock(lock, permit -> Mono.just(permit.token())).block();
                assertThat(next).isGreaterThan(token);
                token = next;
            }
        }
    }

    private static Coordination open(RaftCluster cluster) {
        return Coordination.builder().leaseTtl(Duration.ofMinutes(5)).open(cluster.host("n1"));
    }
}
