package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.CoordinationPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ConfigurableApplicationContext;

@Tag("slow")
class RemoteClientTest {
    @TempDir Path directory;
    private final CompletableFuture<Boolean> renewed = new CompletableFuture<>();

    @Test
    void confinedClientIsHealthyAndKeepsItsLockWhenItsTokenFileChanges() throws IOException {
        var policy = CoordinationPolicy.builder("orders").use("orders/").build();
        Authorizer authorizer =
                Authorizer.byPolicy(
                        (client, group) -> {
                            if (client.hasToken("new")) {
                                renewed.complete(true);
                            }
                            return client.hasToken(renewed.isDone() ? "new" : "old")
                                    ? policy
                                    : null;
                        });
        Files.writeString(directory.resolve("token"), "old\n");
        Applications.in(directory.resolve("data"))
                .withPropertyValues("lockstep.client-server.listen=127.0.0.1:0")
                .withBean(
                        ClientServerCustomizer.class,
                        () -> builder -> builder.authorizer(authorizer))
                .run(member -> connect(member.getBean(ClientServer.class).address()));
    }

    private void connect(String seed) {
        Applications.in(directory)
                .withPropertyValues(
                        "lockstep.cluster=wrong",
                        "lockstep.client.seeds=" + seed,
                        "lockstep.client.token-file=" + directory.resolve("token"))
                .withBean(RaftClientCustomizer.class, () -> builder -> builder.cluster("local"))
                .run(this::renew);
    }

    private void renew(ConfigurableApplicationContext context) throws IOException {
        context.publishEvent(
                new ApplicationReadyEvent(
                        new SpringApplication(), new String[0], context, Duration.ZERO));
        assertThat(context.getBean(KeepAlive.class).holdsJvm()).isTrue();
        Coordination coordination = context.getBean(Coordination.class);
        try (var permit = coordination.lock("orders/1").acquireAsync().join()) {
            Files.writeString(directory.resolve("token"), "new\n");
            assertThat(renewed).succeedsWithin(Duration.ofMinutes(1));
            assertThat(health(coordination)).isEqualTo("UP");
            assertThat(coordination.lock("orders/1").tryLock()).isFalse();
            assertThat(permit.lost().toCompletableFuture()).isNotDone();
        }
        context.getBean(RaftClient.class).renewToken("unknown");
        assertThat(health(coordination)).isEqualTo("DOWN");
        context.getBean(RaftClient.class).renewToken("new");
        assertThat(health(coordination)).isEqualTo("UP");
    }

    private static String health(Coordination coordination) {
        return HealthReport.of(Optional.empty(), Optional.of(coordination)).status();
    }
}
