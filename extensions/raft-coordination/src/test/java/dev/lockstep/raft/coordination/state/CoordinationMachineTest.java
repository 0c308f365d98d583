package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class CoordinationMachineTest {
    private static final PermitRequest LOCK = new PermitRequest("la", 1, 1, "");

    private CoordinationMachine machine = new CoordinationMachine();
    private long term = 1;
    private long index;
    private final long first = grant();
    private final long second = grant();

    @Test
    void acquisitionThatArrivesAfterItsReleaseIsDenied() {
        apply(PermitTable.release(first, 2, 1));
        restore(snapshot());
        assertThat(acquire(first, 2, true)).isEqualTo(PermitTable.DENIED);
        apply(PermitTable.release(first, 1, 3));
        assertThat(acquire(first, 1, true)).isEqualTo(PermitTable.DENIED);
        assertThat(acquire(first, 2, true)).isEqualTo(PermitTable.DENIED);
    }

    @Test
    void duplicatesGetTheOriginalResponse() {
        long token = acquire(first, 1, true);
        assertThat(acquire(first, 1, true)).isPositive().isEqualTo(token);
        assertThat(acquire(second, 1, false)).isEqualTo(PermitTable.DENIED);
        apply(PermitTable.release(first, 1, 2));
        assertThat(acquire(second, 1, false)).isEqualTo(PermitTable.DENIED);
    }

    @Test
    void semaphoreGrantsInOrderOfArrivalWithinItsCapacity() {
        long token = acquirePermits(1, 2);
        assertThat(acquirePermits(2, 2)).isEqualTo(PermitTable.QUEUED);
        assertThat(acquirePermits(3, 1)).as("fits, but came later").isEqualTo(PermitTable.QUEUED);
        assertThat(acquirePermits(4, 2)).isEqualTo(PermitTable.QUEUED);

        apply(PermitTable.release(first, 1, 1));

        assertThat(acquirePermits(2, 2)).isGreaterThan(token);
        assertThat(acquirePermits(3, 1)).isGreaterThan(acquirePermits(2, 2));
        assertThat(acquirePermits(4, 2)).isEqualTo(PermitTable.QUEUED);
    }

    @Test
    void endedLeaseFreesItsLockAndAcquiresNoMore() {
        long token = acquire(first, 1, true);
        assertThat(acquire(second, 1, true)).isEqualTo(PermitTable.QUEUED);

        apply(LeaseTable.revoke(List.of(first)));

        assertThat(acquire(second, 1, true)).isGreaterThan(token);
        assertThat(acquire(first, 2, true)).isEqualTo(PermitTable.NO_LEASE);
        Payload missing = Wire.body(apply(LeaseTable.renew(List.of(first, second))));
        assertThat(Wire.decode(missing, Wire::readLongs)).containsExactly(first);
    }

    @Test
    void expiryNeedsTheSameTermAndRenewal() {
        List<LeaseTable.Row> seen = List.copyOf(machine.leases().view().values());
        term = 2;
        apply(LeaseTable.expire(1, seen));
        assertThat(machine.leases().view()).containsOnlyKeys(first, second);
        apply(LeaseTable.renew(List.of(first)));
        apply(LeaseTable.expire(2, seen));
        assertThat(machine.leases().view()).containsOnlyKeys(first);
    }

    @Test
    void tokensExceedThoseThatARecoveryLost() {
        Payload backup = snapshot();
        long highest = 0;
        for (long recoveredTerm : List.of(1L, 1_800_000_000_000L, 1_800_000_000_001L)) {
            restore(backup);
            term = recoveredTerm;
            index = 2;
            assertThat(acquire(first, 1, true)).isGreaterThan(highest);
            highest = grant();
        }
    }

    @Test
    void pastNamesLeaveNoState() {
        apply(PermitTable.release(first, 1, 2));
        int size = snapshot().size();
        for (int i = 2; i < 50; i++) {
            apply(PermitTable.acquire(first, i, new PermitRequest("l" + i, 1, 1, ""), i, true));
            apply(PermitTable.release(first, i, i + 1L));
        }
        assertThat(snapshot().size()).isEqualTo(size);
    }

    @Test
    void unknownCommandsAreRefusedAndNeverSkipped() {
        for (int structure = 1; structure <= 6; structure++) {
            Payload command =
                    Wire.request(
                            structure,
                            99,
                            out -> {
                                out.writeUTF("name");
                                out.writeLong(1);
                            });
            assertThatThrownBy(() -> machine.validateProposal(command))
                    .hasMessageContaining("unknown");
            assertThatThrownBy(() -> apply(command)).hasMessageContaining("upgrade this host");
        }
    }

    @Test
    void damagedCommandsAreRefusedOrApplyWithoutThrowing() {
        for (Payload valid :
                List.of(
                        PermitTable.acquire(first, 1, LOCK, 1, true),
                        PermitTable.release(first, 1, 1),
                        LeaseTable.grant(Duration.ofSeconds(1)),
                        LeaseTable.renew(List.of(first)),
                        LeaseTable.expire(1, List.of()))) {
            for (int at = 0; at < valid.size(); at++) {
                byte[] bytes = valid.toByteArray();
                assertThat(isValid(Payload.wrap(bytes, 0, at))).isFalse();
                for (int value : List.of(0, 127, 255)) {
                    bytes[at] = (byte) value;
                    if (isValid(Payload.copyOf(bytes))) {
                        assertThat(apply(Payload.copyOf(bytes)).size()).isPositive();
                    }
                }
            }
        }
    }

    private boolean isValid(Payload command) {
        try {
            machine.validateProposal(command);
            return true;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }

    private long grant() {
        return Wire.body(apply(LeaseTable.grant(Duration.ofSeconds(1)))).asLong();
    }

    private long acquire(long lease, long sequence, boolean wait) {
        return Wire.body(apply(PermitTable.acquire(lease, sequence, LOCK, 1, wait))).asLong();
    }

    private long acquirePermits(long sequence, int count) {
        PermitRequest request = new PermitRequest("sa", 3, count, "");
        return Wire.body(apply(PermitTable.acquire(first, sequence, request, 1, true))).asLong();
    }

    private Payload apply(Payload command) {
        return machine.apply(
                new Command(new LogPosition(term, ++index), 0, command), EventSink.DISCARD);
    }

    private Payload snapshot() {
        return Wire.encode(machine.snapshot()::writeTo);
    }

    private void restore(Payload snapshot) {
        machine =
                Wire.decode(
                        snapshot,
                        in -> {
                            CoordinationMachine restored = new CoordinationMachine();
                            restored.restore(in);
                            return restored;
                        });
    }
}
