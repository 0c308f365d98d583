package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.CallTracer;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.DataInputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TracingTest {
    private static final Payload X = Payload.of("x");

    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final Tracer tracer =
            new OtelTracer(
                    SdkTracerProvider.builder()
                            .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                            .build()
                            .get("test"),
                    new OtelCurrentTraceContext(),
                    event -> {});
    private final ObservationRegistry registry = ObservationRegistry.create();
    private final Semaphore gate = new Semaphore(1);
    @TempDir Path directory;

    private final class Echo implements StateMachine {
        @Override
        public Payload apply(Command command) {
            gate.acquireUninterruptibly();
            gate.release();
            return X;
        }

        @Override
        public Payload query(Payload query) {
            if (!query.equals(X)) {
                throw new IllegalArgumentException("unknown query");
            }
            return X;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    @Test
    void memberCallsAreSpansUnderTheCallers() {
        run(
                context -> {
                    GroupClient group = context.getBean(RaftGroups.class).get("echo");
                    assertThat(group).isInstanceOf(RaftGroup.class);
                    checkCalls(group);
                    checkLocks(context.getBean(Coordination.class));
                    var scope = tracer.withSpan(tracer.nextSpan().start());
                    try (scope) {
                        assertThat(spanInCallback(group)).isEqualTo(currentSpan());
                    }
                });
    }

    @Test
    void remoteCallsAreSpansUnderTheCallers() {
        run(
                context -> {
                    RaftHost host = context.getBean(RaftHost.class);
                    MicrometerTracing tracing = MicrometerTracing.of(registry);
                    try (ClientServer server =
                                    ClientServer.builder().listen("127.0.0.1:0").start(host);
                            RaftClient client = client(host, server).build();
                            Coordination remote =
                                    Coordination.connect(
                                            tracing.wrap(client.group("coordination")))) {
                        checkCalls(tracing.wrap(tracing.wrap(client.group("echo"))));
                        checkLocks(remote);
                    }
                });
    }

    @Test
    void healthChecksAndLeaderPollsStartNoTrace() {
        run(
                context -> {
                    GroupClient traced = context.getBean(RaftGroups.class).get("coordination");
                    try (Coordination client = Coordination.connect(traced)) {
                        client.atomicLong("n").get();
                        exporter.reset();
                        HealthReport.of(Optional.empty(), Optional.of(client));
                        QuorumProbe.send(client).get();
                        var initiator =
                                new LockRegistryLeaderInitiator(
                                        context.getBean(LockRegistry.class));
                        initiator.start();
                        try {
                            await().until(initiator.getContext()::isLeader);
                        } finally {
                            initiator.destroy();
                        }
                        assertThat(exporter.getFinishedSpanItems()).isEmpty();
                        client.atomicLong("n").get();
                        assertThat(exporter.getFinishedSpanItems()).hasSize(1);
                    }
                });
    }

    @Test
    void locksBehindAWrapperNeedNoCallbackThread() {
        run(
                context -> {
                    RaftHost host = context.getBean(RaftHost.class);
                    try (ClientServer server =
                                    ClientServer.builder().listen("127.0.0.1:0").start(host);
                            RaftClient client =
                                    client(host, server).callbacks(neverRun -> {}).build()) {
                        GroupClient traced =
                                MicrometerTracing.of(registry).wrap(client.group("coordination"));
                        for (Class<?>[] types :
                                new Class<?>[][] {
                                    {GroupClient.class}, {GroupClient.class, HistoryPinning.class}
                                }) {
                            Object wrapper =
                                    Proxy.newProxyInstance(
                                            getClass().getClassLoader(),
                                            types,
                                            (proxy, method, arguments) ->
                                                    method.invoke(traced, arguments));
                            try (Coordination remote =
                                    Coordination.connect((GroupClient) wrapper)) {
                                checkLocks(remote);
                            }
                        }
                    }
                });
    }

    @Test
    void faultyTracingDoesNotFailCalls() {
        run(
                context -> {
                    registry.observationConfig()
                            .observationFilter(
                                    observation -> {
                                        throw new IllegalStateException("filter");
                                    });
                    MicrometerTracing faulty =
                            MicrometerTracing.of(
                                    registry,
                                    () ->
                                            task -> {
                                                throw new IllegalStateException("context");
                                            });
                    assertThat(
                                    faulty.wrap(context.getBean(RaftHost.class).group("echo"))
                                            .propose(X)
                                            .get())
                            .isEqualTo(X);
                });
    }

    @Test
    void groupsAreNotWrappedWithoutATracer() {
        Applications.in(directory)
                .withBean(ObservationRegistry.class, () -> registry)
                .run(
                        context ->
                                assertThat(
                                                context.getBean(RaftGroups.class)
                                                        .get("coordination")
                                                        .callTracer())
                                        .isSameAs(CallTracer.NONE));
    }

    private void checkCalls(GroupClient group) throws Exception {
        Codec<String> text = Codec.of(Payload::of, Payload::asString);
        var typed = group.typed(new Codecs<>(text, text, text));
        assertThat(
                        spansOf(
                                "echo",
                                () -> {
                                    assertThat(spanInCallback(group)).isEqualTo(currentSpan());
                                    typed.read("x").get();
                                    assertThatThrownBy(group.read(Payload.of("y"))::get)
                                            .hasCauseInstanceOf(NotDone.class);
                                    try (var session = typed.renewingSession()) {
                                        session.propose("x").get();
                                    }
                                    group.proposeUrgent(X).get();
                                    gate.acquire();
                                    group.propose(X).cancel(false);
                                    gate.release();
                                }))
                .containsExactly(
                        "propose success",
                        "read success",
                        "read not_done",
                        "session.open success",
                        "propose success",
                        "propose cancelled");

        exporter.reset();
        gate.acquire();
        typed.propose("x").cancel(false);
        gate.release();
        await().until(() -> exporter.getFinishedSpanItems().size() == 1);
    }

    private void checkLocks(Coordination coordination) throws Exception {
        FencedLock lock = coordination.lock("a");
        assertThat(
                        spansOf(
                                "coordination",
                                () -> {
                                    Permit first =
                                            lock.tryAcquire(Duration.ofSeconds(20)).orElseThrow();
                                    assertThat(lock.tryAcquire(Duration.ZERO)).isEmpty();
                                    lock.acquireAsync().cancel(false);
                                    CompletableFuture<Permit> next = lock.acquireAsync();
                                    CompletableFuture<String> seen =
                                            next.thenApply(permit -> currentSpan());
                                    first.close();
                                    assertThat(seen.get()).isEqualTo(currentSpan());
                                    next.get().close();
                                    coordination.map("m").put("k", "v");
                                    coordination.map("m").list("");
                                    coordination.atomicLong("n").addAndGetAsync(1).get();
                                }))
                .containsExactly(
                        "acquire success",
                        "acquire not_acquired",
                        "acquire cancelled",
                        "acquire success",
                        "propose success",
                        "read success",
                        "propose success");
    }

    private String spanInCallback(GroupClient group) throws Exception {
        gate.acquire();
        CompletableFuture<String> seen = group.propose(X).thenApply(response -> currentSpan());
        gate.release();
        return seen.get();
    }

    /** Returns the operation and outcome of all spans, which must be children of the caller's. */
    private List<String> spansOf(String group, Observation.CheckedRunnable<Exception> calls)
            throws Exception {
        exporter.reset();
        List<String> spans = new ArrayList<>();
        Observation.createNotStarted("request", registry)
                .observeChecked(
                        () -> {
                            calls.run();
                            for (var span : exporter.getFinishedSpanItems()) {
                                assertThat(span.getParentSpanId()).isEqualTo(currentSpan());
                                assertThat(
                                                span.getAttributes()
                                                        .get(AttributeKey.stringKey("group")))
                                        .isEqualTo(group);
                                spans.add(
                                        span.getName().replace("lockstep.", "")
                                                + " "
                                                + span.getAttributes()
                                                        .get(AttributeKey.stringKey("outcome")));
                            }
                        });
        return spans;
    }

    private static String currentSpan() {
        return Span.current().getSpanContext().getSpanId();
    }

    private static RaftClient.Builder client(RaftHost host, ClientServer server) {
        return RaftClient.builder()
                .cluster(host.identity().cluster().value())
                .seeds(server.address());
    }

    private void run(ContextConsumer<ApplicationContext> test) {
        registry.observationConfig()
                .observationHandler(new DefaultTracingObservationHandler(tracer));
        Applications.in(directory)
                .withBean(Tracer.class, () -> tracer)
                .withBean(ObservationRegistry.class, () -> registry)
                .withBean("echo", StateMachine.class, Echo::new)
                .run(test);
    }
}
