package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.CoordinationPolicy;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.data.Tenant;
import dev.lockstep.raft.coordination.state.lease.LeaseOwners;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Right;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.request.RestrictedCall;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.ResourceUse;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class QuotaSharesTest {
    private static final long QUOTA_BYTES = 400_000;
    private static final Tenant HEAVY = tenant("heavy", "h/");
    private static final Tenant LIGHT = tenant("light", "l/");

    private CoordinationMachine machine = newMachine();
    private long index;
    private long nowMillis;
    private int names;

    enum Kind {
        LEASES(QuotaPool.LEASES),
        WAITERS(QuotaPool.LEASES),
        KEYS(QuotaPool.DATA),
        VALUES(QuotaPool.DATA),
        LATCHES(QuotaPool.DATA),
        ATOMIC_LONGS(QuotaPool.DATA),
        RATE_LIMITERS(QuotaPool.RATE_LIMITERS);

        final QuotaPool pool;

        Kind(QuotaPool pool) {
            this.pool = pool;
        }
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void heavyClientIsRefusedWhileALightOneGrows(Kind kind) {
        long heavyLease = grant(HEAVY);
        assertThat(fill(HEAVY, kind, heavyLease)).hasMessageContaining("client heavy holds");
        long limit = kind.pool.limitBytes(QUOTA_BYTES);
        assertThat(machine.quota().usedBytes(kind.pool))
                .isBetween(limit * 6 / 8, limit * 7 / 8 + 1000);

        long lightLease = grant(LIGHT);
        for (int i = 0; i < 3; i++) {
            send(LIGHT, command(LIGHT, kind, lightLease));
        }
        assertThat(use(kind.pool).owners())
                .extracting(ResourceUse.Owner::name)
                .startsWith("client heavy", "client light");

        machine = restored();
        assertThatThrownBy(() -> send(HEAVY, command(HEAVY, kind, heavyLease)))
                .as("on a host that has only the snapshot")
                .hasMessageContaining("client heavy holds");
        send(LIGHT, command(LIGHT, kind, lightLease));
    }

    @Test
    void refusedClientCanShrinkAndThenGrow() {
        fill(HEAVY, Kind.VALUES, 0);
        send(HEAVY, MapFormat.commit("m", Transaction.of(Write.deletePrefix("h/"))));
        send(HEAVY, put("h/large", 250_000));
    }

    @Test
    void commandsInFlightCountUntilTheyEnd() {
        Runnable release = reserve(HEAVY, put("h/a", 200_000));
        assertThatThrownBy(() -> reserve(HEAVY, put("h/b", 200_000)))
                .isInstanceOf(Overloaded.class);
        send(LIGHT, put("l/a", 10_000));
        release.run();
        send(HEAVY, put("h/b", 200_000));
    }

    @Test
    void clientIsNotChargedForAnotherClientsLongerPrefix() {
        Tenant broad = tenant("broad", "");
        fill(HEAVY, Kind.VALUES, 0);
        send(broad, put("other", 5000));
        assertThatThrownBy(() -> send(broad, put("h/more", 5000))).hasMessageContaining("no share");
    }

    @Test
    void accountsFollowEveryChange() {
        apply(put("unowned", 0));
        long unowned = machine.quota().usedBytes(QuotaPool.DATA);
        Random random = new Random(1);
        long lease = grant(HEAVY);
        for (int step = 0; step < 2000; step++) {
            nowMillis += random.nextInt(100);
            String name = "h/" + random.nextInt(4);
            int sequence = step / 20 + random.nextInt(8);
            Write.Put put = new Write.Put(name, Payload.wrap(new byte[random.nextInt(99)]), 0);
            Payload command =
                    switch (random.nextInt(10)) {
                        case 0 -> MapFormat.commit("m", Transaction.of(put.withLease(lease)));
                        case 1 -> MapFormat.commit("m", Transaction.of(put));
                        case 2 -> MapFormat.commit("m", Transaction.of(Write.delete(name)));
                        case 3 -> CounterTable.set(name, random.nextInt(2));
                        case 4 -> BucketTable.request(new RateLimit(name, 2, 1, 500), 1);
                        case 5 -> LatchTable.trySet(name, 2);
                        case 6 -> LatchTable.countDown(name);
                        case 7 -> LatchTable.delete(name);
                        case 8 ->
                                PermitTable.acquire(
                                        lease,
                                        sequence,
                                        new PermitRequest("l" + name, 1, 1, ""),
                                        step / 20,
                                        true);
                        default -> PermitTable.release(lease, sequence, step / 20);
                    };
            send(HEAVY, LeaseOwners.wrap(HEAVY.id(), command));
            if (random.nextInt(50) == 0) {
                apply(LeaseTable.revoke(List.of(lease)));
                lease = grant(HEAVY);
            }
            for (QuotaPool pool : QuotaPool.values()) {
                long held =
                        use(pool).owners().stream()
                                .filter(owner -> owner.name().equals("client heavy"))
                                .mapToLong(ResourceUse.Owner::used)
                                .sum();
                assertThat(held)
                        .as("%s at step %d", pool, step)
                        .isEqualTo(
                                machine.quota().usedBytes(pool)
                                        - (pool == QuotaPool.DATA ? unowned : 0));
            }
        }
    }

    private NotDone fill(Tenant tenant, Kind kind, long lease) {
        try {
            for (int i = 0; i < 10_000; i++) {
                send(tenant, command(tenant, kind, lease));
            }
        } catch (NotDone refusal) {
            assertThat(refusal.reason()).isEqualTo(NotDone.Reason.REFUSED);
            return refusal;
        }
        throw new AssertionError("nothing was refused");
    }

    private Payload command(Tenant tenant, Kind kind, long lease) {
        String prefix = tenant.writable().get(0).prefix();
        String name = prefix + ++names;
        return switch (kind) {
            case LEASES -> LeaseOwners.wrap(tenant.id(), LeaseTable.grant(Duration.ofHours(1)));
            case WAITERS ->
                    LeaseOwners.wrap(
                            tenant.id(),
                            PermitTable.acquire(
                                    lease,
                                    names,
                                    new PermitRequest("l" + prefix, 1, 1, ""),
                                    1,
                                    true));
            case KEYS -> put(name, 0);
            case VALUES -> put(name, 5000);
            case LATCHES -> LatchTable.trySet(name, 1);
            case ATOMIC_LONGS -> CounterTable.set(name, 1);
            case RATE_LIMITERS -> BucketTable.request(new RateLimit(name, 2, 1, 500), 1);
        };
    }

    private static Payload put(String key, int size) {
        return MapFormat.commit(
                "m", Transaction.of(new Write.Put(key, Payload.wrap(new byte[size]), 0)));
    }

    private long grant(Tenant tenant) {
        return send(tenant, command(tenant, Kind.LEASES, 0)).asLong();
    }

    private Payload send(Tenant tenant, Payload command) {
        Runnable release = reserve(tenant, command);
        Payload response = apply(command);
        release.run();
        return response;
    }

    private Runnable reserve(Tenant tenant, Payload command) {
        machine.shares().identifyWith(policy -> tenant);
        machine.quota().limitLocally(4 * QUOTA_BYTES); // forgets earlier proposals, as hosts do
        CompletableFuture<Object> call =
                RestrictedCall.propose(
                        List.of(CoordinationPolicy.readOnly()),
                        () -> {
                            try {
                                machine.validateProposal(command);
                                return new CompletableFuture<>();
                            } catch (NotDone e) {
                                return CompletableFuture.failedFuture(e);
                            }
                        },
                        (release, failure) -> release.run());
        if (call.isDone()) {
            throw (NotDone) call.handle((value, failure) -> failure).join();
        }
        return () -> call.complete(command);
    }

    private Payload apply(Payload command) {
        return Wire.body(
                machine.apply(
                        new Command(new LogPosition(1, ++index), nowMillis, command),
                        (topic, data) -> {}));
    }

    private ResourceUse use(QuotaPool pool) {
        return machine.shares().report("g").get(List.of(QuotaPool.values()).indexOf(pool));
    }

    private CoordinationMachine restored() {
        CoordinationMachine restored = newMachine();
        return Wire.decode(
                Wire.encode(machine.snapshot()::writeTo),
                in -> {
                    restored.restore(in);
                    return restored;
                });
    }

    private static CoordinationMachine newMachine() {
        CoordinationMachine machine = new CoordinationMachine();
        machine.quota().limitLocally(4 * QUOTA_BYTES);
        machine.shares().caughtUp();
        return machine;
    }

    private static Tenant tenant(String name, String prefix) {
        return Tenant.of(name, List.of(Right.keys(true, "m", prefix), Right.names(true, prefix)));
    }
}
