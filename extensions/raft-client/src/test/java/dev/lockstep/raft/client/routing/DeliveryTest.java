package dev.lockstep.raft.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.concurrent.Abandonable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DeliveryTest {
    @Test
    void cancellingTheWrapperOfATypedFutureAbandonsTheCall() {
        Delivery<String> call = new Delivery<>(null, true);
        CompletableFuture<String> typed = call.future().newIncompleteFuture();
        CompletableFuture<String> wrapper = new CompletableFuture<>();
        Abandonable.link(call.future(), typed);
        Abandonable.link(typed, wrapper);
        assertThat(call.isAbandoned()).isFalse();

        wrapper.cancel(false);
        assertThat(call.isAbandoned()).isTrue();
    }
}
