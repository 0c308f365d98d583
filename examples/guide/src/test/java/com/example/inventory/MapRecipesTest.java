package com.example.inventory;

import static com.example.inventory.CoordinationHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.coordination.map.MapChange;
import dev.lockstep.raft.coordination.map.Registration;
import dev.lockstep.raft.model.EventsCompacted;
import dev.lockstep.raft.node.Subscription;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the samples of the map guide through pauses, outages and restarts. */
@Tag("slow")
class MapRecipesTest {
    @AutoClose private final CoordinationHost host = new CoordinationHost();

    @Test
    void copyLosesKeysThatWereDeletedWhileItsWatchFailed() throws IOException {
        config().put("db/primary", "db-1");
        config().put("db/standby", "db-2");
        DistributedMap remote = host.client().map("config");
        Map<String, String> copy = new ConcurrentHashMap<>();
        Consumer<MapChange> update =
                change -> {
                    change.deletes().forEach(copy::remove);
                    change.puts().forEach(entry -> copy.put(entry.key(), entry.text()));
                };
        CompletableFuture<Void> ended = SharedData.follow(remote, copy, update).ended();

        host.disconnectClients();
        assertThat(SharedData.failOver(config())).isTrue();
        host.snapshot();
        host.restart();
        assertThatThrownBy(ended::join).hasCauseInstanceOf(EventsCompacted.class);
        SharedData.follow(remote, copy, update);
        config().put("db/pool-size", "20");

        eventually("the change arrives", () -> copy.containsKey("db/pool-size"));
        assertThat(copy).isEqualTo(config().list("db/").texts());
    }

    @Test
    void resumedWatchRepeatsUnfinishedWorkAndSkipsNone() {
        AtomicLong saved = new AtomicLong(config().put("other", ""));
        List<Long> revisions =
                List.of(
                        config().put("db/a", ""),
                        config().put("db/b", ""),
                        config().put("db/c", ""));
        List<Long> done = new CopyOnWriteArrayList<>();
        Consumer<MapChange> crashing =
                change -> {
                    if (change.revision() == revisions.get(1)) {
                        throw new IllegalStateException("crashed during the work");
                    }
                    done.add(change.revision());
                };
        Subscription first =
                SharedData.resume(host.client().map("config"), saved.get(), crashing, saved::set);
        assertThatThrownBy(first.ended()::join).hasRootCauseMessage("crashed during the work");

        SharedData.resume(
                host.client().map("config"),
                saved.get(),
                change -> done.add(change.revision()),
                saved::set);

        eventually("the last change is saved", () -> saved.get() == revisions.get(2));
        assertThat(done).isEqualTo(revisions);
    }

    @Test
    void discoveryDropsAnInstanceThatLeftDuringAnOutage() throws IOException {
        AtomicReference<Map<String, String>> addresses = new AtomicReference<>(Map.of());
        Registration instance = SharedData.register(host.member());
        SharedData.discover(host.client(), addresses);
        eventually("the instance appears", () -> addresses.get().containsKey("orders/1"));

        host.disconnectClients();
        instance.close();
        host.member().map("services").put("orders/2", "orders-2:8080");
        host.snapshot();
        host.restart();

        eventually("the observer catches up", () -> addresses.get().containsKey("orders/2"));
        assertThat(addresses.get()).containsOnlyKeys("orders/2");
    }

    @Test
    void registrationReturnsAfterItsLeaseIsLost() {
        DistributedMap services = host.member().map("services");
        SharedData.register(host.client());
        long lease = services.get("orders/1").orElseThrow().lease();

        assertThat(host.member().inspector().forceRevokeLease(lease).join()).isTrue();

        eventually(
                "the key has a new lease",
                () -> services.get("orders/1").filter(key -> key.lease() != lease).isPresent());
    }

    @Test
    void restartedInstanceKeepsItsKeyWhenTheFormerLeaseEnds() {
        DistributedMap services = host.member().map("services");
        Registration former = SharedData.register(host.client());
        SharedData.register(host.client());
        KeyValue registered = services.get("orders/1").orElseThrow();

        former.close();

        assertThat(services.get("orders/1")).contains(registered);
    }

    @Test
    void failoverThatPausesAfterItsReadWritesNothing() {
        config().put("db/primary", "db-1");
        config().put("db/standby", "db-2");
        Coordination paused =
                host.clientPausedBeforeWrite(() -> config().put("db/primary", "db-3"));

        assertThat(SharedData.failOver(paused.map("config"))).isFalse();
        assertThat(config().list("db/").texts())
                .isEqualTo(Map.of("db/primary", "db-3", "db/standby", "db-2"));
    }

    @Test
    void deployThatLosesItsLockDuringAPauseWritesNothing() {
        FencedLock lock = host.client().lock("deploy");
        lock.lock();
        long token = lock.token();
        assertThat(SharedData.deploy(config(), lock)).isTrue();
        Coordination paused =
                host.clientPausedBeforeWrite(
                        () -> {
                            host.revoke(LockKind.LOCK, "deploy", token);
                            Permit successor = host.member().lock("deploy").acquireAsync().join();
                            config().put("routes/orders", "v3");
                            successor.close();
                        });

        assertThat(SharedData.deploy(paused.map("config"), lock)).isFalse();
        assertThat(config().list("routes/").texts()).isEqualTo(Map.of("routes/orders", "v3"));
    }

    private DistributedMap config() {
        return host.member().map("config");
    }
}
