package dev.lockstep.raft.spring;

import static dev.lockstep.raft.spring.Totals.KEYS;
import static dev.lockstep.raft.spring.Totals.addAndSum;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.SimpleCommandLinePropertySource;

class ShardsConfigurationTest {
    @TempDir Path directory;

    static final class InStores {
        final List<Path> opened = new ArrayList<>();

        @Bean
        Shards.Builder totals(StoreDirectories directories) {
            return Shards.builder("totals", 2)
                    .replicas(3)
                    .initialHosts(List.of("n1", "n2", "n3"))
                    .store(
                            directories.of("totals"),
                            store -> {
                                opened.add(store);
                                return new Totals();
                            });
        }
    }

    static final class WritesAtShutdown {
        final AtomicLong sum = new AtomicLong();

        @Bean
        DisposableBean lastWriter(Shards shards) {
            return () -> sum.set(addAndSum(shards));
        }
    }

    @Test
    void singleNodeServesAtOnceAndKeepsItsData() {
        var application = withSet(Applications.in(directory));
        application.run(
                context -> assertThat(addAndSum(context.getBean(Shards.class))).isEqualTo(KEYS));
        application.run(
                context -> {
                    assertThat(addAndSum(context.getBean(ShardClient.class))).isEqualTo(2 * KEYS);
                    await().untilAsserted(() -> assertThat(health(context)).isEqualTo("UP"));
                });
    }

    @Test
    void temporaryNodeIgnoresTheClustersPlacementAndDeletesItsStores() {
        InStores stores = new InStores();
        Applications.in(directory)
                .withPropertyValues("lockstep.temporary=true", "lockstep.peers=n1=127.0.0.1:1")
                .withBean(InStores.class, () -> stores)
                .run(
                        context -> {
                            assertThat(addAndSum(context.getBean(Shards.class))).isEqualTo(KEYS);
                            assertThat(stores.opened).hasSize(2).allMatch(s -> s.toFile().exists());
                        });
        assertThat(stores.opened).noneMatch(store -> store.toFile().exists());
    }

    @Test
    void severalSetsStartDespiteLazyInitialization() {
        withSet(Applications.in(directory))
                .withBean("other", Shards.Builder.class, () -> Totals.set("other", 1))
                .withBean(LazyInitializationBeanFactoryPostProcessor.class)
                .run(
                        context -> {
                            assertThat(Shards.on(context.getBean(RaftHost.class))).hasSize(2);
                            ShardSets sets = context.getBean(ShardSets.class);
                            assertThat(addAndSum(sets.get("totals"))).isEqualTo(KEYS);
                            assertThat(addAndSum(sets.get("other"))).isEqualTo(KEYS);
                            assertThatThrownBy(() -> sets.get("missing"))
                                    .hasMessageContaining("[other, totals]");
                            assertThatThrownBy(() -> context.getBean(Shards.class))
                                    .hasMessageContaining("inject ShardSets");
                        });
    }

    @Test
    void changedCountFailsStartupAndReleasesTheDirectory() {
        withSet(Applications.in(directory)).run(first -> addAndSum(first.getBean(Shards.class)));
        Applications.in(directory)
                .withBean(Shards.Builder.class, () -> Totals.set("totals", 5))
                .run(wrong -> assertThat(wrong).getFailure().hasMessageContaining("count cannot"));
        withSet(Applications.in(directory))
                .run(last -> assertThat(addAndSum(last.getBean(Shards.class))).isEqualTo(2 * KEYS));
    }

    @Test
    void memberWithoutAClientPortIsRefused() {
        withSet(Applications.in(directory))
                .withPropertyValues(
                        "lockstep.cluster=c", "lockstep.node=n1", "lockstep.peers=n1=127.0.0.1:1")
                .run(
                        context ->
                                assertThat(context)
                                        .getFailure()
                                        .hasMessageContaining("lockstep.client-server.listen"));
    }

    @Test
    void starterRunsWithoutTheModule() {
        Applications.in(directory)
                .withClassLoader(new FilteredClassLoader(Shards.class.getPackageName()))
                .run(
                        context ->
                                assertThat(context)
                                        .hasSingleBean(RaftHost.class)
                                        .doesNotHaveBean(ShardSets.class));
    }

    /** With one replica, each member must call the other for some keys. */
    @Test
    @Tag("slow")
    void membersAndAClientCallEveryShardUntilShutdown() throws IOException {
        WritesAtShutdown writer = new WritesAtShutdown();
        try (HeldPorts ports = new HeldPorts()) {
            String peers = ports.next("n1") + "," + ports.next("n2");
            ports.letHostsListen();
            member("n1", peers)
                    .run(
                            first -> {
                                assertThat(health(first)).isEqualTo("DOWN");
                                member("n2", peers)
                                        .withBean(WritesAtShutdown.class, () -> writer)
                                        .run(second -> callFromEverywhere(first, second));
                            });
        }
        assertThat(writer.sum).hasValue(4 * KEYS);
    }

    @Test
    @Tag("slow")
    void launchTurnsOffTheTlsOfAMemberAndItsClient() throws IOException {
        try (HeldPorts ports = new HeldPorts()) {
            String peers = ports.next("n1");
            ports.letHostsListen();
            var launch =
                    new SimpleCommandLinePropertySource(
                            "--lockstep.client-server.tls.key-store=${UNSET_KEY_STORE:}",
                            "--lockstep.client.tls.trusted=",
                            "--lockstep.client-server.plaintext=true");
            member("n1", peers)
                    .withPropertyValues(
                            "lockstep.client-server.tls.key-store=production",
                            "lockstep.client.tls.trusted=production")
                    .withInitializer(
                            context ->
                                    context.getEnvironment().getPropertySources().addFirst(launch))
                    .run(
                            context -> {
                                Shards shards = context.getBean(Shards.class);
                                shards.awaitReady().join();
                                assertThat(addAndSum(shards)).isEqualTo(KEYS);
                            });
        }
    }

    private void callFromEverywhere(ApplicationContext first, ApplicationContext second) {
        for (ApplicationContext member : List.of(first, second)) {
            member.getBean(Shards.class).awaitReady().join();
            await().untilAsserted(() -> assertThat(health(member)).isEqualTo("UP"));
        }
        assertThat(first.getBean(Shards.class).status().hosts()).allMatch(h -> h.wanted() == 2);
        assertThat(addAndSum(first.getBean(Shards.class))).isEqualTo(KEYS);
        assertThat(addAndSum(second.getBean(Shards.class))).isEqualTo(2 * KEYS);
        withSet(Applications.in(directory))
                .withPropertyValues(
                        "lockstep.cluster=c",
                        "lockstep.client.token=0123456789abcdef",
                        "lockstep.client.seeds=" + first.getBean(ClientServer.class).address())
                .run(
                        client -> {
                            assertThat(client).doesNotHaveBean(Shards.class);
                            RaftGroups groups = client.getBean(RaftGroups.class);
                            assertThat(addAndSum(ShardClient.of(groups::get, "totals", 4)))
                                    .isEqualTo(3 * KEYS);
                        });
    }

    private ApplicationContextRunner member(String node, String peers) {
        return Applications.in(directory.resolve(node))
                .withBean(Shards.Builder.class, () -> Totals.set("totals", 4).replicas(1))
                .withPropertyValues(
                        "lockstep.cluster=c",
                        "lockstep.node=" + node,
                        "lockstep.peers=" + peers,
                        "lockstep.election-timeout=500ms",
                        "lockstep.client-server.listen=127.0.0.1:0",
                        "lockstep.client-server.token=0123456789abcdef");
    }

    private static ApplicationContextRunner withSet(ApplicationContextRunner application) {
        return application.withBean("totals", Shards.Builder.class, () -> Totals.set("totals", 4));
    }

    private static String health(ApplicationContext context) {
        return HealthReport.of(Optional.of(context.getBean(RaftHost.class)), Optional.empty())
                .status();
    }
}
