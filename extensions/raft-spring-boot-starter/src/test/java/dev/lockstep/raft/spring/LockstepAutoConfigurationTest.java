package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Inspector;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.LockProvider;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

@Tag("slow")
class LockstepAutoConfigurationTest {
    private static final ConditionFactory SOON = await().atMost(Duration.ofSeconds(30));

    @TempDir Path directory;
    private final HeldPorts ports = new HeldPorts();

    @AfterEach
    void releasePorts() throws IOException {
        ports.close();
    }

    private ApplicationContextRunner single() {
        return Applications.in(directory);
    }

    private ApplicationContextRunner member(String node, String... peers) throws IOException {
        ports.letHostsListen();
        return single().withPropertyValues(
                        "lockstep.cluster=local",
                        "lockstep.node=" + node,
                        "lockstep.peers=" + String.join(",", peers));
    }

    private static long increment(ApplicationContext context) {
        return context.getBean(RaftGroups.class)
                .get("counter")
                .propose(Payload.of(1L))
                .join()
                .asLong();
    }

    private static Status health(ApplicationContext context) {
        return context.getBean(HealthIndicator.class).health().getStatus();
    }

    @Test
    void singleNodeIsDurableAndItsDataCannotEnterACluster() throws IOException {
        var application =
                single().withBean("counter", Counter.class).withPropertyValues("lockstep.node=n1");
        application.run(context -> assertThat(increment(context)).isEqualTo(1));
        member("n1", ports.next("n1"), ports.next("n2"))
                .run(
                        context ->
                                assertThat(context)
                                        .getFailure()
                                        .hasMessageContaining(
                                                "lockstep.peers was added or removed"));
        application.run(context -> assertThat(increment(context)).isEqualTo(2));
    }

    @Test
    void singleNodeIgnoresTheGuardsOfThePeerPort() {
        single().withBean("counter", Counter.class)
                .withPropertyValues(
                        "lockstep.tls.certificate=own",
                        "lockstep.tls.trusted=ca",
                        "lockstep.transport.listed-peers-only=true")
                .run(context -> assertThat(increment(context)).isEqualTo(1));
    }

    @Test
    void memberStartsWithoutItsPeersAndCannotBecomeASingleNode() throws IOException {
        member("n1", ports.next("n1"), ports.next("n2"))
                .run(context -> assertThat(health(context)).isEqualTo(Status.DOWN));
        single().run(
                        context ->
                                assertThat(context)
                                        .getFailure()
                                        .hasMessageContaining(
                                                "lockstep.peers was added or removed"));
    }

    @Test
    void lazyApplicationJoinsEveryGroup() throws IOException {
        String first = ports.next("n1");
        var second =
                member("n2", first, ports.next("n2"))
                        .withBean("counter", Counter.class)
                        .withBean(LazyInitializationBeanFactoryPostProcessor.class)
                        .withPropertyValues(
                                "lockstep.join=true",
                                "lockstep.storage.directory=" + directory.resolve("n2"));
        member("n1", first)
                .withPropertyValues("lockstep.storage.directory=" + directory.resolve("n1"))
                .withBean("counter", Counter.class)
                .run(
                        context -> {
                            assertThat(increment(context)).isEqualTo(1);
                            List<RaftGroup> groups = context.getBean(RaftHost.class).groups();
                            second.run(
                                    joined -> {
                                        assertThat(groups).hasSize(2);
                                        SOON.until(
                                                () ->
                                                        groups.stream()
                                                                .allMatch(
                                                                        group ->
                                                                                group.members()
                                                                                                .membership()
                                                                                                .voters()
                                                                                                .size()
                                                                                        == 2));
                                        assertThat(increment(joined)).isEqualTo(2);
                                    });
                        });
    }

    @Test
    void oneConfigurationBootstrapsOnTheFounderAndJoinsElsewhere() throws IOException {
        String founder = ports.next("n1");
        var second = withFounder("n2", founder, ports.next("n2"));
        withFounder("n1", founder)
                .run(
                        context -> {
                            assertThat(increment(context)).isEqualTo(1);
                            List<RaftGroup> groups = context.getBean(RaftHost.class).groups();
                            assertThat(groups).hasSize(2);
                            second.run(
                                    joined -> {
                                        for (RaftGroup group : groups) {
                                            SOON.until(
                                                    () ->
                                                            group.members()
                                                                            .membership()
                                                                            .voters()
                                                                            .size()
                                                                    == 2);
                                        }
                                        assertThat(increment(joined)).isEqualTo(2);
                                    });
                        });
    }

    private ApplicationContextRunner withFounder(String node, String... peers) throws IOException {
        return member(node, peers)
                .withBean("counter", Counter.class)
                .withPropertyValues(
                        "lockstep.founders=n1",
                        "lockstep.join=true",
                        "lockstep.storage.directory=" + directory.resolve(node));
    }

    @Test
    void twoMembersServeWithTheirWitnessUpAndDown() throws IOException {
        String peers = String.join(",", ports.next("n1"), ports.next("n2"), ports.next("w"));
        var second = besideWitness("n2", peers);
        var first = besideWitness("n1", peers);
        Map<String, String> settings =
                Map.of(
                        "cluster", "local",
                        "node", "w",
                        "peers", peers,
                        "witnesses", "w",
                        "storage.directory", directory.resolve("w").toString(),
                        "storage.segment-bytes", "4MiB");
        RaftHost witness = HostConfig.loader().map(settings).load().witnessBuilder().start();
        try (witness) {
            first.run(one -> second.run(two -> serveAcrossLossOf(witness, one, two)));
        }
    }

    private ApplicationContextRunner besideWitness(String node, String peers) throws IOException {
        return member(node, peers)
                .withBean("counter", Counter.class)
                .withPropertyValues(
                        "lockstep.witnesses=w",
                        "lockstep.election-timeout=1s",
                        "lockstep.storage.directory=" + directory.resolve(node));
    }

    private static void serveAcrossLossOf(
            RaftHost witness, ApplicationContext one, ApplicationContext two) throws Exception {
        SOON.until(() -> health(one).equals(Status.UP) && health(two).equals(Status.UP));
        SOON.until(() -> witness.groups().size() == 2 && witness.health().isReady());
        FencedLock held = one.getBean(Coordination.class).lock("a");
        FencedLock wanted = two.getBean(Coordination.class).lock("a");
        assertThat(increment(one)).isEqualTo(1);
        assertThat(held.tryLock()).isTrue();

        witness.close();
        assertThat(increment(two)).isEqualTo(2);
        assertThat(wanted.tryLock()).isFalse();
        held.unlock();
        assertThat(wanted.tryLock(10, TimeUnit.SECONDS)).isTrue();
        wanted.unlock();
    }

    @Test
    @Tag("slow")
    void onePropertyStartsTheAdminEndpoint() {
        single().withBean("counter", Counter.class)
                .withPropertyValues("lockstep.admin.listen=0")
                .run(
                        context -> {
                            String url =
                                    context.getBean(RaftHost.class)
                                            .extension(AdminServer.class)
                                            .url();
                            try (InputStream in =
                                    URI.create(url + "/v1/groups").toURL().openStream()) {
                                assertThat(in).asString(StandardCharsets.UTF_8).contains("counter");
                            }
                        });
    }

    @Test
    void seedsMakeTheApplicationARemoteClient() throws IOException {
        String address = ports.next("").substring(1);
        ports.letHostsListen();
        var server =
                single().withBean("counter", Counter.class)
                        .withPropertyValues("lockstep.client-server.listen=" + address);
        var client =
                single().withPropertyValues(
                                "lockstep.cluster=local",
                                "lockstep.client.seeds[0]=" + address,
                                "lockstep.coordination.client-name=app")
                        .withBean(SimpleMeterRegistry.class);
        client.run(remote -> assertThat(health(remote)).isEqualTo(Status.DOWN));
        server.run(
                local ->
                        client.run(
                                remote -> {
                                    assertThat(remote).doesNotHaveBean(RaftHost.class);
                                    assertThat(increment(remote)).isEqualTo(1);
                                    LockRegistry<?> registry = remote.getBean(LockRegistry.class);
                                    FencedLock lock = local.getBean(Coordination.class).lock("a");
                                    assertThat(registry.obtain("a").tryLock()).isTrue();
                                    assertThat(lock.tryLock()).isFalse();
                                    Inspector inspector =
                                            local.getBean(Coordination.class).inspector();
                                    SOON.until(
                                            () ->
                                                    inspector
                                                            .leases(0, 1)
                                                            .join()
                                                            .items()
                                                            .get(0)
                                                            .client()
                                                            .equals("app"));
                                    SOON.until(
                                            () ->
                                                    remote.getBean(MeterRegistry.class)
                                                                    .find("lockstep.lock.wait")
                                                                    .tags(
                                                                            "kind",
                                                                            "LOCK",
                                                                            "acquired",
                                                                            "true")
                                                                    .timer()
                                                            != null);
                                    registry.obtain("a").unlock();
                                    assertThat(lock.tryLock(10, TimeUnit.SECONDS)).isTrue();
                                    SOON.until(() -> health(remote).equals(Status.UP));
                                    assertThatIllegalArgumentException()
                                            .isThrownBy(() -> registry.obtain(new Object()));
                                }));
    }

    @Test
    void listenerMayBlockOnItsGroupAndHearsOfShutdown() {
        List<Object> events = new CopyOnWriteArrayList<>();
        single().withBean("counter", Counter.class)
                .withPropertyValues("lockstep.coordination.enabled=false")
                .withInitializer(
                        context ->
                                context.addApplicationListener(
                                        ApplicationListener.forPayload(
                                                event -> {
                                                    increment(context);
                                                    events.add(event);
                                                })))
                .run(
                        context -> {
                            assertThat(context)
                                    .doesNotHaveBean(Coordination.class)
                                    .doesNotHaveBean(LockProvider.class);
                            SOON.until(() -> !events.isEmpty());
                        });
        long term = ((LeadershipTakenEvent) events.get(0)).term();
        assertThat(events)
                .containsExactly(
                        new LeadershipTakenEvent("counter", term),
                        new LeadershipLostEvent("counter", term));
    }

    @Test
    void taskThatFinishesDuringShutdownCanStillWrite() {
        CountDownLatch destroying = new CountDownLatch(1);
        @SuppressWarnings("serial") // never serialized
        ThreadPoolTaskScheduler scheduler =
                new ThreadPoolTaskScheduler() {
                    @Override
                    public void destroy() {
                        destroying.countDown();
                        super.destroy();
                    }
                };
        scheduler.setWaitForTasksToCompleteOnShutdown(true);
        scheduler.setAwaitTerminationSeconds(30);
        List<Future<Long>> writes = new ArrayList<>();
        single().withBean(ThreadPoolTaskScheduler.class, () -> scheduler)
                .run(
                        context -> {
                            DistributedMap map = context.getBean(Coordination.class).map("jobs");
                            writes.add(
                                    scheduler.submit(
                                            () -> {
                                                destroying.await();
                                                return map.put("report", "done");
                                            }));
                        });
        assertThat(writes.get(0)).succeedsWithin(Duration.ZERO);
    }

    @Test
    void failedStartReleasesTheDirectory() {
        single().withBean("bad name", Counter.class)
                .run(
                        context ->
                                assertThat(context)
                                        .getFailure()
                                        .hasMessageContaining("'bad name'"));
        single().withBean(SimpleMeterRegistry.class)
                .run(
                        context -> {
                            SOON.until(() -> health(context).equals(Status.UP));
                            assertThat(
                                            context.getBean(MeterRegistry.class)
                                                    .get("lockstep.log.write")
                                                    .timer()
                                                    .count())
                                    .isPositive();
                            assertThatThrownBy(() -> increment(context))
                                    .hasMessageContaining("no group 'counter'");
                        });
    }

    @Test
    void disabledStarterCreatesNothing() {
        single().withPropertyValues("lockstep.enabled=false")
                .run(
                        context ->
                                assertThat(context)
                                        .doesNotHaveBean(RaftGroups.class)
                                        .doesNotHaveBean(HealthIndicator.class));
        assertThat(directory).isEmptyDirectory();
    }

    static final class Counter implements StateMachine {
        private long count;

        @Override
        public Payload apply(Command command) {
            return Payload.of(++count);
        }

        @Override
        public Payload query(Payload query) {
            return Payload.of(count);
        }

        @Override
        public SnapshotSource snapshot() {
            long frozen = count;
            return out -> out.writeLong(frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            count = in.readLong();
        }
    }

    @Test
    void lockIsLostAfterTheConfiguredHoldTime() {
        single().withPropertyValues(
                        "lockstep.coordination.max-hold-time=10ms",
                        "lockstep.coordination.release-locks-of-ended-threads=false")
                .run(
                        context -> {
                            FencedLock lock = context.getBean(Coordination.class).lock("a");
                            assertThat(lock.acquireAsync().join().lost())
                                    .succeedsWithin(Duration.ofMinutes(1));
                        });
    }

    @Test
    void blockedCallbackIsPassedEarlyIfSoConfigured() {
        single().withPropertyValues("lockstep.coordination.callback-overlap=when-slow")
                .run(
                        context -> {
                            var map = context.getBean(Coordination.class).map("m");
                            CompletableFuture<Void> first = new CompletableFuture<>();
                            CompletableFuture<Void> second = new CompletableFuture<>();
                            map.observe(
                                    "",
                                    listing -> {
                                        first.complete(null);
                                        second.join();
                                    });
                            first.join();
                            map.observe("", listing -> second.complete(null));
                            // By default a callback counts as hanging only after 10 s.
                            assertThat(second).succeedsWithin(Duration.ofSeconds(9));
                        });
    }
}
