package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.lease.LeaseOwners;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import java.time.Duration;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests each limit at its boundary, for every kind of command that grows the state. */
class QuotaLimitsTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final RateLimit EXHAUSTED = new RateLimit("exhausted", 1, 1, 1000);
    private static final PermitRequest LOCK = new PermitRequest("la", 1, 1, "label");

    /** A command for a given lease, the pool that it grows, and that pool's part of the budget. */
    enum Growth {
        KEY("data", 4, lease -> put("m", Write.put("k", "v"))),
        KEY_OF_A_NEW_MAP("data", 4, lease -> put("new", Write.put("k", "v"))),
        LARGER_VALUE("data", 4, lease -> put("m", Write.put("old", "larger"))),
        KEY_WITH_A_LEASE("data", 4, lease -> put("m", Write.put("k", "v").withLease(lease))),
        KEY_WITH_A_TTL(
                "data",
                4,
                lease ->
                        MapFormat.commit("m", Transaction.of(Write.put("k", "v").withTtl(SECOND)))),
        COUNTER_ADD("data", 4, lease -> CounterTable.add("c", 1)),
        COUNTER_SET("data", 4, lease -> CounterTable.set("c", 1)),
        COUNTER_COMPARE_AND_SET("data", 4, lease -> CounterTable.compareAndSet("c", 0, 1)),
        LATCH("data", 4, lease -> LatchTable.trySet("l", 1)),
        LEASE("leases", 8, lease -> LeaseTable.grant(SECOND)),
        LEASE_WITH_AN_OWNER("leases", 8, lease -> LeaseOwners.wrap(7, LeaseTable.grant(SECOND))),
        HOLDER("leases", 8, lease -> PermitTable.acquire(lease, 1, LOCK, 1, true)),
        KEY_OF_AN_OWNER("data", 4, lease -> LeaseOwners.wrap(7, put("m", Write.put("k", "v")))),
        RATE_LIMITER(
                "rate_limiters",
                16,
                lease -> BucketTable.request(new RateLimit("r", 1, 1, 1000), 1)),
        RESERVATION("rate_limiters", 16, lease -> BucketFormat.reserve(EXHAUSTED, 1, 5000));

        private final String pool;
        private final int budgetDivisor;

        @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
        private final LongFunction<Payload> command;

        Growth(String pool, int budgetDivisor, LongFunction<Payload> command) {
            this.pool = pool;
            this.budgetDivisor = budgetDivisor;
            this.command = command;
        }
    }

    /** A state machine with something in every pool. */
    private static final class Replica {
        final CoordinationMachine machine = new CoordinationMachine();
        final long lease;
        private long index;

        Replica() {
            apply(put("m", Write.put("old", "v")));
            apply(BucketTable.request(EXHAUSTED, 1));
            lease = apply(LeaseTable.grant(SECOND)).asLong();
        }

        Payload apply(Payload command) {
            return Wire.body(
                    machine.apply(
                            new Command(new LogPosition(1, ++index), 0, command),
                            (topic, data) -> {}));
        }

        long usedBytes(String pool) {
            return machine.quotas().get(pool).usedBytes();
        }

        long wantedQuota(long budgetBytes) {
            return machine.quota()
                    .wantedBytes(
                            new MemberCapabilities(MemberCapabilities.CURRENT_LEVEL, budgetBytes));
        }
    }

    private final Replica replica = new Replica();
    private final CoordinationMachine machine = replica.machine;

    private static Payload put(String map, Write write) {
        return MapFormat.commit(map, Transaction.of(write));
    }

    private static Payload put(int size) {
        return put("m", Write.put("k", Payload.wrap(new byte[size])));
    }

    /** Returns the budget under which the command fills its pool exactly. */
    private long exactBudget(Growth growth) {
        Replica unlimited = new Replica();
        unlimited.apply(growth.command.apply(unlimited.lease));
        assertThat(unlimited.usedBytes(growth.pool)).isGreaterThan(replica.usedBytes(growth.pool));
        return unlimited.usedBytes(growth.pool) * growth.budgetDivisor;
    }

    @ParameterizedTest
    @EnumSource
    void replicatedQuotaAdmitsWhatFitsAndNoByteMore(Growth growth) {
        Payload command = growth.command.apply(replica.lease);
        long quota = exactBudget(growth) / 4;
        replica.apply(Quota.set(quota - 1));
        assertThatThrownBy(() -> replica.apply(command)).hasMessageContaining("quota");

        replica.apply(Quota.set(quota));
        replica.apply(command);
        assertThat(machine.quotas().get(growth.pool).quotaBytes())
                .isEqualTo(replica.usedBytes(growth.pool));
    }

    @ParameterizedTest
    @EnumSource
    void localLimitAdmitsWhatFitsAndNoByteMore(Growth growth) {
        Payload command = growth.command.apply(replica.lease);
        machine.quota().limitLocally(exactBudget(growth) - 1);
        assertThatThrownBy(() -> machine.validateProposal(command)).hasMessageContaining("quota");

        machine.quota().limitLocally(exactBudget(growth));
        machine.validateProposal(command);
    }

    @Test
    void poolIsReportedAsRefusingUntilAWriteFitsAgain() {
        replica.apply(Quota.set(10_000));
        replica.apply(put(8500));
        assertThat(machine.quotas().get("data").refusing()).isFalse();
        assertThatThrownBy(() -> replica.apply(put(10_000))).hasMessageContaining("quota");
        assertThat(machine.quotas().get("data").refusing()).as("one write was too large").isFalse();
        int free =
                (int)
                        (machine.quotas().get("data").quotaBytes()
                                - machine.quotas().get("data").usedBytes());
        replica.apply(put(8500 + free - 50));
        assertThat(machine.quotas().get("data").refusing()).isFalse();
        assertThatThrownBy(() -> replica.apply(put(8500 + free + 50)))
                .hasMessageContaining("quota");
        assertThat(machine.quotas().get("data").refusing()).isTrue();
        replica.apply(put(8600));
        assertThat(machine.quotas().get("data").refusing()).isFalse();
    }

    /** The hosts' budgets differ, so replicas would diverge. */
    @Test
    void localLimitNeverRefusesACommittedCommand() {
        machine.quota().limitLocally(400);
        replica.apply(put(1000));
        assertThat(replica.usedBytes("data")).isGreaterThan(1000);
    }

    @Test
    void localLimitAdmitsCommandsThatDoNotGrowAFullPool() {
        machine.quota().limitLocally(4);
        assertThatCode(
                        () -> {
                            machine.validateProposal(put("m", Write.put("old", "w")));
                            machine.validateProposal(put("m", Write.delete("old")));
                        })
                .doesNotThrowAnyException();
    }

    @Test
    void replicatedQuotaReplacesTheLocalLimitUntilItIsRemoved() {
        machine.quota().limitLocally(4000);
        replica.apply(Quota.set(10_000));
        machine.validateProposal(put(5000));
        assertThat(machine.quotas().get("data").quotaBytes()).isEqualTo(10_000);

        replica.apply(Quota.set(0));
        assertThatThrownBy(() -> machine.validateProposal(put(5000))).isInstanceOf(NotDone.class);
        assertThat(machine.quotas().get("data").quotaBytes()).isEqualTo(1000);
    }

    @Test
    void proposalsThatNeverReachedTheLogAreForgotten() {
        for (int i = 0; i < 100; i++) {
            machine.quota().limitLocally(40_000);
            assertThatCode(() -> machine.validateProposal(put(5000))).doesNotThrowAnyException();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"KEY", "LEASE", "RATE_LIMITER"})
    void quotaIsWantedFromThreeQuartersOfAnyPoolDownToOneQuarter(Growth growth) {
        Payload large =
                switch (growth) {
                    case KEY -> put(100_000);
                    case LEASE ->
                            PermitTable.acquire(
                                    replica.lease,
                                    1,
                                    new PermitRequest("l" + "a".repeat(200), 1, 1, ""),
                                    1,
                                    true);
                    default -> BucketTable.request(new RateLimit("r".repeat(200), 1, 1, 1000), 1);
                };
        replica.apply(large);
        long full = replica.usedBytes(growth.pool) * growth.budgetDivisor;

        assertThat(replica.wantedQuota(full * 100 / 73)).isZero();
        assertThat(replica.wantedQuota(full * 100 / 77)).isEqualTo(full * 100 / 77 / 4);
        replica.apply(Quota.set(1));
        assertThat(replica.wantedQuota(full * 100 / 27)).isEqualTo(full * 100 / 27 / 4);
        assertThat(replica.wantedQuota(full * 100 / 23)).isZero();
    }

    @Test
    void commandsThatMakeSpaceNeverWaitForMemory() {
        assertThat(machine.isEssential(Quota.set(1))).isTrue();
        assertThat(machine.isEssential(MapFormat.expire())).isTrue();
        for (Growth growth : Growth.values()) {
            assertThat(machine.isEssential(growth.command.apply(1))).as("%s", growth).isFalse();
        }
    }

    @Test
    void negativeQuotaIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> machine.validateProposal(Quota.set(-1)));
    }
}
