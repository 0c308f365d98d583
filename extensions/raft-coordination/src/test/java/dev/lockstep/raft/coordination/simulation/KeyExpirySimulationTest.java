package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks when the leader deletes expired keys, as a client sees it. */
class KeyExpirySimulationTest {
    private static final Duration TTL = Duration.ofSeconds(2);

    /** The documented period of 100 ms, and time to replicate. */
    private static final Duration MAX_DELAY = Duration.ofMillis(250);

    private final CoordinationSimulation sim = new CoordinationSimulation(1);
    private final SimulatedClient client = sim.client();
    private final DistributedMap map = client.coordination().map("m");

    @AfterEach
    void close() {
        sim.close();
    }

    @Test
    void eachKeyExpiresOnTimeWithOneEntry() {
        for (int i = 0; i < 5; i++) {
            assertKeyExpires();
            sim.pass(Duration.ofMillis(170));
        }
    }

    @Test
    void expiryContinuesAfterAnAttemptHasFailed() {
        client.call(() -> map.put("k", "v", TTL));
        SimulatedNode leader = leader();
        long written = leader.group.status().lastIndex();
        sim.pass(TTL.minusMillis(100));
        sim.nodes.stream().filter(node -> node != leader).forEach(SimulatedNode::kill);
        sim.pass(Duration.ofMinutes(2));
        assertThat(leader.group.status().lastIndex()).as("the attempt").isGreaterThan(written);

        sim.heal();
        lead(leader);
        assertThat(client.call(() -> map.get("k"))).isEmpty();
        assertKeyExpires();
    }

    @Test
    void everyMemberExpiresKeysWhileItLeads() {
        for (SimulatedNode node : sim.nodes) {
            lead(node);
            assertKeyExpires();
        }
    }

    @Test
    void backlogIsDeletedWithoutWaitingForTheNextCheck() {
        Duration ttl = Duration.ofSeconds(20);
        for (int batch = 0; batch < 60; batch++) {
            String prefix = batch + "/";
            Write[] puts =
                    IntStream.range(0, 100)
                            .mapToObj(i -> Write.put(prefix + i, "").withTtl(ttl))
                            .toArray(Write[]::new);
            client.call(() -> map.commit(Transaction.of(puts)));
        }
        sim.nodes.forEach(SimulatedNode::kill);
        sim.pass(ttl.multipliedBy(2));
        sim.heal();
        sim.awaitLeader();

        sim.pass(MAX_DELAY.multipliedBy(2));
        long lastIndex = leader().group.status().lastIndex();
        sim.pass(Duration.ofSeconds(2));
        assertThat(leader().group.status().lastIndex()).isEqualTo(lastIndex);
        assertThat(client.call(() -> map.list("")).entries()).isEmpty();
    }

    @Test
    void keysExpireInTheOrderOfTheirDeadlinesAcrossMaps() {
        List<String> expired = new ArrayList<>();
        for (String name : List.of("a", "b", "c")) {
            DistributedMap each = client.coordination().map(name);
            Duration ttl = TTL.multipliedBy(List.of("b", "c", "a").indexOf(name) + 1);
            client.call(() -> each.put("k", "v", ttl));
            client.call(() -> each.watch("", change -> expired.add(name)));
        }
        sim.pass(TTL.plus(MAX_DELAY));
        assertThat(expired).containsExactly("b");
        sim.pass(TTL.multipliedBy(2));
        assertThat(expired).containsExactly("b", "c", "a");
    }

    private void assertKeyExpires() {
        client.call(() -> map.put("k", "v", TTL));
        long written = leader().group.status().lastIndex();
        sim.pass(TTL.minus(MAX_DELAY));
        assertThat(leader().group.status().lastIndex()).as("before the TTL").isEqualTo(written);
        sim.pass(MAX_DELAY.multipliedBy(2));
        assertThat(leader().group.status().lastIndex()).as("after the TTL").isEqualTo(written + 1);
        assertThat(client.call(() -> map.get("k"))).isEmpty();
    }

    private SimulatedNode leader() {
        sim.awaitLeader();
        return sim.nodes.stream().filter(SimulatedNode::isLeader).findFirst().orElseThrow();
    }

    private void lead(SimulatedNode node) {
        sim.pass(Duration.ofSeconds(5));
        sim.await("the transfer ends", leader().group.transferLeadership(node.id)::isDone);
        sim.pass(Duration.ofSeconds(1));
        assertThat(leader()).isSameAs(node);
    }
}
