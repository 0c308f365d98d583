package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.QuotaPool;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class QuotaTest {
    private static final PermitRequest LOCK = new PermitRequest("la", 1, 1, "");

    private final CoordinationMachine machine = new CoordinationMachine();
    private long index;
    private long nowMillis;

    private Payload apply(Payload command) {
        return Wire.body(
                machine.apply(
                        new Command(new LogPosition(1, ++index), nowMillis, command),
                        (topic, data) -> {}));
    }

    private static Payload commit(Write... writes) {
        return MapFormat.commit("m", Transaction.of(writes));
    }

    private static Write.Put put(String key, int size) {
        return new Write.Put(key, Payload.wrap(new byte[size]), 0);
    }

    private long grant() {
        return apply(LeaseTable.grant(Duration.ofSeconds(1))).asLong();
    }

    private void assertRefused(Payload command) {
        Payload before = snapshot();
        assertThatThrownBy(() -> apply(command))
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("quota");
        assertThat(snapshot()).isEqualTo(before);
    }

    private Payload snapshot() {
        return Wire.encode(machine.snapshot()::writeTo);
    }

    @Test
    void dataAboveTheQuotaCanOnlyShrink() {
        apply(commit(put("a", 50_000), put("b", 50_000)));
        apply(CounterTable.set("old", 1));
        apply(Quota.set(10_000));
        assertRefused(commit(put("c", 0)));
        assertRefused(commit(put("a", 50_001)));
        assertRefused(commit(Write.delete("a"), put("c", 60_000)));
        assertRefused(CounterTable.add("new", 1));
        assertRefused(CounterTable.compareAndSet("new", 0, 1));

        apply(commit(put("a", 50_000)));
        apply(commit(Write.delete("a"), put("c", 40_000)));
        apply(CounterTable.add("old", 1));
        apply(BucketTable.request(new RateLimit("r", 1, 1, 1000), 1));
        assertThat(apply(PermitTable.acquire(grant(), 1, LOCK, 1, true)).asLong()).isPositive();
    }

    @Test
    void leasesAndWaitersAreLimitedButHoldersContinue() {
        long lease = grant();
        long token = apply(PermitTable.acquire(lease, 1, LOCK, 1, true)).asLong();
        apply(Quota.set(100));
        assertRefused(LeaseTable.grant(Duration.ofSeconds(1)));
        assertRefused(PermitTable.acquire(lease, 2, LOCK, 1, true));
        assertRefused(BucketTable.request(new RateLimit("r", 1, 1, 1000), 1));

        assertThat(apply(PermitTable.acquire(lease, 1, LOCK, 1, true)).asLong()).isEqualTo(token);
        for (Payload essential :
                List.of(
                        LeaseTable.renew(List.of(lease)),
                        PermitTable.release(lease, 1, 1),
                        LeaseTable.revoke(List.of(lease)))) {
            assertThat(machine.isEssential(essential)).isTrue();
            apply(essential);
        }
        assertThat(machine.quota().usedBytes(QuotaPool.LEASES)).isZero();
    }

    @Test
    void quotaIsSetLateAndOnlyIfAllMembersSupportIt() {
        MemberCapabilities all = new MemberCapabilities(MemberCapabilities.QUOTAS, 400_000);
        MemberCapabilities unknown = new MemberCapabilities(0, 800_000);
        apply(commit(put("a", 60_000)));
        assertThat(machine.quota().wantedBytes(all)).isZero();
        apply(commit(put("a", 200_000)));
        assertThat(machine.quota().wantedBytes(unknown)).isZero();
        assertThat(machine.quota().wantedBytes(all)).isEqualTo(100_000);

        apply(Quota.set(100_000));
        assertThat(machine.quota().wantedBytes(unknown)).isEqualTo(100_000);

        apply(commit(Write.delete("a")));
        assertThat(machine.quota().wantedBytes(all)).isZero();
    }

    @Test
    void burstIsRefusedBeforeAnyOfItIsApplied() {
        machine.quota().limitLocally(400_000);
        for (int i = 0; i < 19; i++) {
            machine.validateProposal(commit(put("k" + i, 10_000)));
        }
        assertThatThrownBy(() -> machine.validateProposal(commit(put("last", 10_000))))
                .isInstanceOf(NotDone.class);
    }

    /** A replica that counted differently after a restore would refuse other commands. */
    @Test
    void restoredReplicaCountsTheSameBytes() {
        Random random = new Random(1);
        apply(Quota.set(1 << 20));
        long lease = grant();
        CoordinationMachine restored = new CoordinationMachine();
        for (int step = 0; step < 2000; step++) {
            nowMillis += random.nextInt(100);
            String name = "n".repeat(1 + random.nextInt(4));
            int sequence = step / 20 + random.nextInt(8);
            apply(
                    switch (random.nextInt(7)) {
                        case 0 -> commit(put(name, random.nextInt(99)).withLease(lease));
                        case 1 -> commit(put(name, random.nextInt(99)));
                        case 2 -> commit(Write.delete(name));
                        case 3 -> CounterTable.set(name, random.nextInt(2));
                        case 4 -> BucketTable.request(new RateLimit(name, 2, 1, 500), 1);
                        case 5 ->
                                PermitTable.acquire(
                                        lease, sequence, LOCK, step / 20, random.nextBoolean());
                        default -> PermitTable.release(lease, sequence, step / 20);
                    });
            if (random.nextInt(50) == 0) {
                apply(LeaseTable.revoke(List.of(lease)));
                lease = grant();
            }
            Wire.decode(
                    snapshot(),
                    in -> {
                        restored.restore(in);
                        return restored;
                    });
            assertThat(restored.quota().bytes()).isEqualTo(1 << 20);
            for (QuotaPool pool : QuotaPool.values()) {
                assertThat(restored.quota().usedBytes(pool))
                        .isEqualTo(machine.quota().usedBytes(pool));
            }
        }
    }
}
