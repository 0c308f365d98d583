package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

@Timeout(60)
class HoldTimeTest {
    @TempDir Path directory;

    @Test
    void limitSparesLeadersAndShedLock() {
        Applications.in(directory)
                .withPropertyValues(
                        "lockstep.coordination.max-hold-time=200ms",
                        "lockstep.coordination.lease-ttl=PT30S")
                .run(HoldTimeTest::outlastTheLimit);
    }

    private static void outlastTheLimit(ApplicationContext context) throws Exception {
        Coordination coordination = context.getBean(Coordination.class);
        LockProvider shedLock = context.getBean(LockProvider.class);
        var job = new LockConfiguration(Instant.now(), "job", Duration.ofHours(1), Duration.ZERO);
        assertThat(shedLock.lock(job)).isPresent();

        LockRegistry<?> registry = context.getBean(LockRegistry.class);
        CompletableFuture<Boolean> stillLeads = new CompletableFuture<>();
        var candidate =
                new DefaultCandidate("a", "role") {
                    @Override
                    public void onGranted(Context leadership) {
                        FencedLock ordinary = (FencedLock) registry.obtain("ordinary");
                        ordinary.lock();
                        ordinary.lost().join();
                        stillLeads.complete(coordination.lock("role").isHeldByCurrentThread());
                    }
                };
        var initiator = new LockRegistryLeaderInitiator(registry, candidate);
        initiator.start();
        try {
            assertThat(stillLeads.get()).isTrue();
        } finally {
            initiator.destroy();
        }
        assertThat(shedLock.lock(job)).isEmpty();
    }
}
