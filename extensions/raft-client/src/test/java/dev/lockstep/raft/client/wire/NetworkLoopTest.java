package dev.lockstep.raft.client.wire;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class NetworkLoopTest {
    private static final InheritableThreadLocal<String> TENANT = new InheritableThreadLocal<>();

    @Test
    void clientLoopInheritsFromItsCreatorAndNotItsFirstCaller() throws Exception {
        TENANT.set("application");
        NetworkLoop loop = new NetworkLoop("test", null, PreparedThreadFactory::new);
        TENANT.set("caller");
        try {
            CompletableFuture<String> seen = new CompletableFuture<>();
            loop.execute(() -> seen.complete(TENANT.get()));
            assertThat(seen.get(1, MINUTES)).isEqualTo("application");
        } finally {
            TENANT.remove();
            loop.close(() -> {});
        }
    }
}
