package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first calls after an outage see no key that has expired during it. */
class OverdueKeySimulationTest {
    private static final Duration TTL = Duration.ofSeconds(5);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void onlyTheKeyThatHasNotExpiredIsSeen(long seed) {
        try (CoordinationSimulation sim = new CoordinationSimulation(seed)) {
            SimulatedClient client = sim.client();
            DistributedMap map = client.coordination().map("m");
            client.call(() -> map.put("later", "v", Duration.ofHours(1)));
            client.call(() -> map.put("code", "v", TTL));
            long revision = client.call(() -> map.get("code")).orElseThrow().modRevision();
            SimulatedFault.KILL_ALL.inject(sim);
            sim.pass(TTL.multipliedBy(2));

            sim.heal();
            sim.awaitLeader();
            var read = map.getAsync("code");
            var listed = map.listAsync("");
            var redeemed =
                    map.commitAsync(
                            Transaction.when(Compare.revision("code", revision))
                                    .then(Write.put("used", "")));
            sim.await("the calls end", () -> read.isDone() && listed.isDone() && redeemed.isDone());

            assertThat(read.join()).isEmpty();
            assertThat(listed.join().texts()).containsOnlyKeys("later");
            assertThat(redeemed.join().succeeded()).isFalse();
        }
    }
}
