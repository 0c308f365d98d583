package dev.lockstep.raft.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SharedCallTest {
    @Test
    void callersDuringARunShareTheNextOneEvenIfItFails() {
        List<CompletableFuture<String>> runs =
                List.of(new CompletableFuture<>(), new CompletableFuture<>());
        AtomicInteger started = new AtomicInteger();
        SharedCall<String> call =
                new SharedCall<>(() -> runs.get(started.getAndIncrement()), Runnable::run);
        CompletableFuture<String> first = call.get();
        call.get().cancel(false);
        CompletableFuture<String> third = call.get();
        assertThat(started).hasValue(1);

        runs.get(0).completeExceptionally(new IOException("failed"));
        runs.get(1).complete("fresh");
        assertThat(first).isCompletedExceptionally();
        assertThat(third).isCompletedWithValue("fresh");
        assertThat(started).hasValue(2);
    }
}
