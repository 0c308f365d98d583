package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Abandonable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CallFutureTest {
    @Test
    void cancellingTheWrapperOfATypedFutureAbandonsTheCall() {
        CallFuture<String> call = new CallFuture<>();
        CallFuture<String> typed = new CallFuture<>();
        CompletableFuture<String> wrapper = new CompletableFuture<>();
        Abandonable.link(call, typed);
        Abandonable.link(typed, wrapper);
        assertThat(call.isAbandoned()).isFalse();

        wrapper.cancel(false);
        assertThat(call.isAbandoned()).isTrue();
    }
}
