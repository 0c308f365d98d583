package dev.lockstep.raft.metrics.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TracedGroupTest {
    private final CompletableFuture<Payload> request = new CompletableFuture<>();
    private final List<String> outcomes = new ArrayList<>();

    @Test
    void refusalEndsTheSpanAndReachesTheCaller() {
        var call = propose();

        refuse();

        assertThat(call).isCompletedExceptionally();
        assertThat(outcomes).containsExactly("not_done");
    }

    @Test
    void cancellationIsNotRecordedAsTheRefusalThatItCauses() {
        refusedOnceAbandoned().cancel(false);

        assertThat(outcomes).containsExactly("cancelled");
    }

    @Test
    void callersOwnResultCountsAsACancellation() {
        refusedOnceAbandoned().complete(Payload.EMPTY);

        assertThat(outcomes).containsExactly("cancelled");
    }

    /** Adds a stage that runs before the tracer's, like a client's thread that is faster. */
    private CompletableFuture<Payload> refusedOnceAbandoned() {
        var call = propose();
        var unused = call.whenComplete((value, failure) -> refuse());
        return call;
    }

    private void refuse() {
        request.completeExceptionally(new NotDone(NotDone.Reason.CLOSED, "not sent"));
    }

    private CompletableFuture<Payload> propose() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(context -> true)
                .observationFilter(
                        context -> {
                            outcomes.add(context.getLowCardinalityKeyValue("outcome").getValue());
                            return context;
                        });
        GroupClient group =
                (GroupClient)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {GroupClient.class},
                                (proxy, method, arguments) ->
                                        method.getName().equals("id") ? GroupId.of("g") : request);
        return new TracedGroup(group, MicrometerTracing.of(registry)).propose(Payload.EMPTY);
    }
}
