package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.CoordinationPolicy;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClientServerCustomizerTest {
    @TempDir Path directory;

    @Test
    void tokenAndTheAuthorizersOfAllCustomizersApply() {
        Authorizer readOnly = Authorizer.byPolicy((client, group) -> CoordinationPolicy.readOnly());
        Applications.in(directory)
                .withPropertyValues(
                        "lockstep.client-server.listen=127.0.0.1:0",
                        "lockstep.client-server.previous-token=old",
                        "lockstep.client-server.token=right")
                .withBean(
                        "first",
                        ClientServerCustomizer.class,
                        () -> builder -> builder.authorizer(readOnly))
                .withBean(
                        "second",
                        ClientServerCustomizer.class,
                        () -> builder -> builder.authorizer((client, group, operation) -> true))
                .run(
                        context -> {
                            String seed = context.getBean(ClientServer.class).address();
                            use(seed, "old", c -> assertThat(c.map("m").get("k")).isEmpty());
                            use(seed, "right", c -> assertThat(c.map("m").get("k")).isEmpty());
                            assertThatThrownBy(() -> use(seed, "wrong", c -> c.map("m").get("k")))
                                    .hasMessageContaining("not authorized");
                            assertThatThrownBy(
                                            () -> use(seed, "right", c -> c.map("m").put("k", "v")))
                                    .hasMessageContaining("not authorized");
                        });
    }

    private static void use(String seed, String token, Consumer<Coordination> action) {
        try (RaftClient client =
                        RaftClient.builder().cluster("local").seeds(seed).token(token).build();
                Coordination coordination =
                        Coordination.connect(client.group(Coordination.DEFAULT_GROUP))) {
            action.accept(coordination);
        }
    }
}
