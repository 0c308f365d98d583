package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.spring.LockstepAutoConfigurationTest.Counter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A start that would give wrong results gets a failure analysis with the remedy. */
@Tag("slow")
class DoubtfulStartTest {
    @TempDir Path directory;

    private static void assertRefused(ApplicationContextRunner application, String remedy) {
        application.run(
                context ->
                        assertThat(
                                        new StartFailureAnalyzer()
                                                .analyze(context.getStartupFailure())
                                                .getDescription())
                                .contains(remedy));
    }

    private static void assertStarts(ApplicationContextRunner application) {
        application.run(
                context -> {
                    context.getBean(RaftHost.class)
                            .groups()
                            .forEach(group -> group.awaitReady().join());
                    assertThat(context).hasNotFailed();
                });
    }

    private ApplicationContextRunner withBeans(String... names) {
        ApplicationContextRunner application = Applications.in(directory);
        for (String name : names) {
            application = application.withBean(name, Counter.class);
        }
        return application;
    }

    @ParameterizedTest
    @CsvSource({
        "single-node=false, node=n1, set lockstep.single-node=true",
        "single-node=true, peers=n1=127.0.0.1:1, Set only one",
        "single-node=true, client.seeds=127.0.0.1:1, Set only one",
        "node=n1, coordination.max-hold-time=30, as in 30s",
        "node=n1, coordination.lease-ttl=30000, as in 30000s or 30000ms",
        "node=n1, coordination.stale-after=5, as in 5s",
        "node=n1, session-timeout=30, unit"
    })
    void doubtfulSettingIsRefused(String one, String other, String remedy) {
        assertRefused(
                withBeans().withPropertyValues("lockstep." + one, "lockstep." + other), remedy);
    }

    @Test
    void callOnThisIsRefused() {
        assertRefused(
                withBeans()
                        .withConfiguration(AutoConfigurations.of(WithLockAutoConfiguration.class))
                        .withBean(CallsOnThisTest.InALoop.class),
                "Call it on an injected bean");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void renamedBeanIsRefusedUnlessItsGroupIsRetired(boolean isRecorded) throws IOException {
        assertStarts(withBeans("numbers"));
        if (!isRecorded) {
            Files.delete(directory.resolve("bean-groups")); // as release 0.10 left the directory
        }

        assertRefused(withBeans("invoices"), "@Bean(\"numbers\")");
        assertRefused(withBeans("invoices"), "lockstep.retired-groups=numbers");
        assertStarts(
                withBeans("invoices").withPropertyValues("lockstep.retired-groups[0]=numbers"));
        assertStarts(withBeans("numbers"));
    }

    @Test
    void renamedCoordinationGroupIsRefused() {
        assertStarts(withBeans());
        assertRefused(
                withBeans().withPropertyValues("lockstep.coordination.group=locks"),
                "stored groups [coordination]");
    }

    @Test
    void beanCanBeAddedBesideRetiredAndHandOpenedGroups() {
        withBeans("retired")
                .run(
                        context ->
                                context.getBean(RaftHost.class)
                                        .open("by-hand", new Counter())
                                        .awaitReady()
                                        .join());
        assertStarts(withBeans());

        assertStarts(withBeans("added"));
    }

    @Test
    void beanCanBeAddedBesideShardsInAnUnrecordedDirectory() throws IOException {
        withBeans()
                .withBean(
                        Shards.Builder.class,
                        () -> Shards.builder("stock", 2).machine(group -> new Counter()))
                .run(context -> context.getBean(Shards.class).awaitReady().join());
        Files.delete(directory.resolve("bean-groups"));

        assertStarts(withBeans("added"));
    }

    @Test
    void authorizerBeanApplies() {
        withBeans()
                .withPropertyValues("lockstep.client-server.listen=127.0.0.1:0")
                .withBean(
                        Authorizer.class,
                        () -> (client, group, operation) -> client.hasToken("right"))
                .run(
                        context -> {
                            var builder =
                                    RaftClient.builder()
                                            .cluster("local")
                                            .seeds(context.getBean(ClientServer.class).address());
                            try (RaftClient without = builder.build();
                                    RaftClient with = builder.token("right").build();
                                    Coordination refused =
                                            Coordination.connect(without.group("coordination"));
                                    Coordination admitted =
                                            Coordination.connect(with.group("coordination"))) {
                                assertThat(admitted.map("m").get("k")).isEmpty();
                                assertThatThrownBy(() -> refused.map("m").get("k"))
                                        .isInstanceOf(NotDone.class);
                            }
                        });
    }
}
