package dev.lockstep.raft.coordination.simulation;

import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.LEASE_TTL;
import static dev.lockstep.raft.coordination.simulation.CoordinationSimulation.MAX_DRIFT_PPM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Inspector;
import dev.lockstep.raft.coordination.Permit;
import dev.lockstep.raft.coordination.inspect.LeaseInfo;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.inspect.Participant;
import dev.lockstep.raft.model.RaftException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that inspection shows the true holder, and that revocation keeps mutual exclusion. */
@Tag("slow")
class RevocationSimulationTest {
    static LongStream seeds() {
        return CoordinationSimulation.seeds();
    }

    private static List<Participant> holders(SimulatedClient operator) {
        return operator.join(
                        operator.coordination().inspector().lock(LockKind.LOCK, Primitive.NAME))
                .map(lock -> lock.holders())
                .orElse(List.of());
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void revokedHolderGivesUpBeforeItsSuccessorAcquires(long seed) {
        try (var simulation = new CoordinationSimulation(seed, MAX_DRIFT_PPM)) {
            List<Permit> permits = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                SimulatedClient client = simulation.client();
                client.spawn(
                        () -> {
                            while (simulation.running()) {
                                try (Permit permit =
                                        client.join(Primitive.LOCK.acquire(client, 1))) {
                                    if (permit.isHeld()) {
                                        assertThat(permits).noneMatch(Permit::isHeld);
                                    }
                                    permits.add(permit);
                                    while (permit.isHeld() && simulation.running()) {
                                        client.sleep(Duration.ofMillis(200));
                                    }
                                }
                            }
                        });
            }
            AtomicInteger revocations = new AtomicInteger();
            SimulatedClient operator = simulation.client();
            operator.spawn(
                    () -> {
                        while (simulation.running()) {
                            try {
                                revocations.addAndGet(revokeHolders(operator, permits));
                            } catch (CompletionException outage) {
                                assertThat(outage).hasCauseInstanceOf(RaftException.class);
                            }
                            operator.sleep(simulation.upTo(LEASE_TTL).plusMillis(500));
                        }
                    });
            simulation.run(Duration.ofSeconds(60));
            assertThat(revocations).hasPositiveValue();
            assertThat(permits).hasSizeGreaterThan(2);
        }
    }

    /** A permit that is held before and after the read must be the one that the read shows. */
    private static int revokeHolders(SimulatedClient operator, List<Permit> permits) {
        List<Permit> before = permits.stream().filter(Permit::isHeld).toList();
        List<Participant> holders = holders(operator);
        for (Permit permit : before) {
            if (permit.isHeld()) {
                assertThat(holders).extracting(Participant::token).containsExactly(permit.token());
            }
        }
        for (Participant holder : holders) {
            operator.join(operator.coordination().inspector().revokeLease(holder.leaseId()));
        }
        return holders.size();
    }

    @Test
    void revocationSurvivesARestartFromSnapshots() {
        try (var simulation = new CoordinationSimulation(1)) {
            Duration ttl = Duration.ofMinutes(1);
            SimulatedClient holder = simulation.client(ttl);
            Permit permit = holder.call(() -> holder.join(Primitive.LOCK.acquire(holder, 1)));
            SimulatedClient operator = simulation.client();
            Inspector inspector = operator.coordination().inspector();
            simulation.pass(Duration.ofSeconds(1));
            long lease = operator.call(() -> holders(operator)).get(0).leaseId();
            assertThat(operator.call(() -> operator.join(inspector.revokeLease(lease)))).isTrue();
            simulation.pass(Duration.ofSeconds(1));
            simulation.snapshot();
            SimulatedFault.KILL_ALL.inject(simulation);
            simulation.heal();
            assertThat(permit.isHeld()).isTrue();
            simulation.pass(ttl.dividedBy(5));
            assertThat(permit.lost()).isCompleted();
            LeaseInfo info = operator.call(() -> operator.join(inspector.lease(lease))).get();
            assertThat(info.revoked()).isTrue();
            assertThat(info.client()).isNotEmpty();
            assertThat(info.holding()).isEqualTo(1);
            simulation.pass(ttl);
            assertThat(operator.call(() -> operator.join(inspector.revokeLease(lease)))).isFalse();
            assertThat(operator.call(() -> holders(operator))).isEmpty();
        }
    }
}
