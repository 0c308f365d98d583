package dev.lockstep.consumers;

import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spring.LeadershipTakenEvent;
import dev.lockstep.raft.spring.RaftGroups;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.integration.support.locks.LockRegistry;

/** Uses the starter's beans, with the Spring versions that the application has chosen. */
@SuppressWarnings("rawtypes") // LockRegistry has no type parameter in Spring Boot 3.5
final class SpringStarterScenario {
    private final CountDownLatch elected = new CountDownLatch(3);
    private final RaftGroups groups;
    private final Coordination coordination;
    private final LockRegistry registry;
    private final LockProvider provider;

    SpringStarterScenario(
            RaftGroups groups,
            Coordination coordination,
            LockRegistry registry,
            LockProvider provider) {
        this.groups = groups;
        this.coordination = coordination;
        this.registry = registry;
        this.provider = provider;
    }

    @EventListener(LeadershipTakenEvent.class)
    void onLeadership() {
        elected.countDown();
    }

    void run(ApplicationContext context) throws Exception {
        boolean leads = elected.await(1, TimeUnit.MINUTES);
        assert leads : "a group published no leadership event";
        long sum = groups.get("sum").propose(Payload.of(7L)).join().asLong();
        assert sum == 7 : sum;

        useJsonStateMachine(context.getBean(SpringInventory.class));

        String address = context.getBean(ClientServer.class).address();
        try (RaftClient client = RaftClient.builder().cluster("local").seeds(address).build()) {
            long remoteSum = client.group("sum").propose(Payload.of(1L)).join().asLong();
            assert remoteSum == 8 : remoteSum;
        }

        Lock lock = registry.obtain("order");
        lock.lock();
        try {
            assert coordination.lock("order").isLocked() : "the registry did not take the lock";
        } finally {
            lock.unlock();
        }

        var job =
                new LockConfiguration(
                        Instant.now(), "job", Duration.ofHours(2), Duration.ofHours(1));
        provider.lock(job).orElseThrow().unlock();
        assert provider.lock(job).isEmpty() : "lockAtLeastFor was ignored";

        // The endpoint's type differs between Boot 3 and 4.
        Object status =
                new SpelExpressionParser()
                        .parseExpression("healthForPath('lockstep').status.code")
                        .getValue(context.getBean("healthEndpoint"));
        assert "UP".equals(status) : status;
        var writes =
                context.getBean(MeterRegistry.class)
                        .get("lockstep.log.write")
                        .tag("node", "single-node");
        assert writes.timer().count() > 0 : "the starter's host recorded no sync";
    }

    private void useJsonStateMachine(SpringInventory machine) throws Exception {
        var inventory = groups.get("inventory").typed(SpringInventory.CODECS);
        inventory.propose(new SpringInventory.Add("apple", 5)).join();
        long apples = inventory.read("apple").join();
        assert apples == 5 : apples;

        var snapshot = new ByteArrayOutputStream();
        machine.snapshot().writeTo(new DataOutputStream(snapshot)); // the group is idle
        var restored = new SpringInventory();
        restored.restore(new DataInputStream(new ByteArrayInputStream(snapshot.toByteArray())));
        assert restored.read("apple") == 5 : "the snapshot lost the stock";
    }
}
