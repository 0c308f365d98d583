package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.KeyValue;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ReadLevel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class MapReadLevelSimulationTest {
    @AutoClose private final CoordinationSimulation simulation = new CoordinationSimulation(1);
    private final SimulatedClient client = simulation.client();
    private final DistributedMap map = client.coordination().map("m");

    private final SimulatedNode lagging =
            simulation.nodes.stream().filter(node -> !node.isLeader()).findFirst().orElseThrow();
    private final List<SimulatedNode> others =
            simulation.nodes.stream().filter(node -> node != lagging).toList();

    private void isolateFollower() {
        simulation.pass(Duration.ofSeconds(1));
        simulation.network.partition(
                List.of(lagging.id), others.stream().map(node -> node.id).toList());
    }

    @Test
    void ownWritesWaitsForAReplicaThatLacksAnyKindOfWrite() {
        List<Runnable> writes =
                List.of(
                        () -> map.put("k", "new"),
                        () -> map.delete("k"),
                        () -> map.deletePrefix("k"),
                        () -> map.register("k", "new", Duration.ofHours(1)));
        for (Runnable write : writes) {
            client.link.node = others.get(0);
            client.call(() -> map.put("k", "old"));
            isolateFollower();
            simulation.await("the write", client.spawn(write::run)::isDone);
            client.link.node = lagging;
            assertThat(client.call(() -> map.get("k", ReadLevel.LOCAL)))
                    .map(KeyValue::text)
                    .hasValue("old");
            var value = map.getAsync("k", map.ownWrites());
            var listing = map.listAsync("", map.ownWrites());
            simulation.pass(Duration.ofMillis(500));
            assertThat(value).isNotDone();
            assertThat(listing).isNotDone();
            simulation.heal();
            simulation.await("the reads", () -> value.isDone() && listing.isDone());
            assertThat(value.join().map(KeyValue::text)).isNotEqualTo(Optional.of("old"));
            assertThat(listing.join().texts()).doesNotContainValue("old");
        }
    }

    @Test
    void ownWritesCoversTheEndOfARegistration() {
        client.link.node = others.get(0);
        var registration = client.call(() -> map.register("k", "v", Duration.ofHours(1)));
        isolateFollower();
        simulation.await("the close", client.spawn(registration::close)::isDone);
        assertThat(map.ownWrites()).isEqualTo(ReadLevel.LINEARIZABLE);
        simulation.pass(Duration.ofMillis(100));
        ReadLevel learned = map.ownWrites();
        assertThat(learned).isNotEqualTo(ReadLevel.LINEARIZABLE);

        client.link.node = lagging;
        var value = map.getAsync("k", learned);
        simulation.pass(Duration.ofMillis(500));
        simulation.heal();
        simulation.await("the read", value::isDone);
        assertThat(value.join()).isEmpty();
    }

    @Test
    void ownWritesNeedsNoQuorumOnceTheClientHasRead() {
        assertThat(map.ownWrites()).isEqualTo(ReadLevel.LINEARIZABLE);
        DistributedMap writer = simulation.client().coordination().map("m");
        for (int i = 0; i < 3; i++) { // several pages
            String key = "k" + i;
            simulation.clients.get(1).call(() -> writer.put(key, Payload.wrap(new byte[200_000])));
        }
        assertThat(client.call(() -> map.get("k2", map.ownWrites()))).isPresent();
        isolateFollower();
        client.link.node = lagging;
        assertThat(client.call(() -> map.list("", map.ownWrites())).entries()).hasSize(3);
        assertThat(client.call(() -> map.page("", "k0", 1, map.ownWrites())).entries())
                .map(KeyValue::key)
                .containsExactly("k1");
    }
}
