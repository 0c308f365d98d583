package dev.lockstep.raft.testkit.runtime.capability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OldHostGateTest {
    private final SimulatedHosts hosts = new SimulatedHosts();

    private static Message asTooOld(Message message) {
        return withLevel(message, 3); // that of 0.10
    }

    private static Message withLevel(Message message, int level) {
        if (!(message instanceof AttributesReply reply)) {
            return message;
        }
        Map<String, String> attributes = new TreeMap<>(reply.attributes());
        attributes.put("lockstep.feature-level", Integer.toString(level));
        return new AttributesReply(reply.id(), attributes);
    }

    private void start(String node, UnaryOperator<Message> rewrite) {
        hosts.rewriteMessages(rewrite);
        hosts.start(node, new Sum(), builder -> {});
    }

    private long increment(String node) {
        return hosts.await(hosts.on(node).propose(Payload.of(1L))).asLong();
    }

    private List<String> refusalsOn(String node) {
        return hosts.host(node).findings().stream()
                .filter(finding -> "INCOMPATIBLE_VERSION".equals(finding.code()))
                .map(HostFinding::message)
                .toList();
    }

    /** Leaves n1 and n2 running, so that a write needs both. */
    private void restartSecondHost(UnaryOperator<Message> rewrite) {
        SimulatedHosts.NODES.forEach(node -> start(node, null));
        assertThat(increment("n1")).isEqualTo(1);
        hosts.kill("n3");
        start("n2", rewrite);
        hosts.pass(5_000);
    }

    @Test
    void oldHostIsRefusedUntilItIsUpgraded() {
        restartSecondHost(OldHostGateTest::asTooOld);

        assertThatThrownBy(() -> hosts.await(hosts.on("n1").read(Payload.EMPTY)))
                .hasCauseInstanceOf(RaftException.class);
        hosts.pass(200_000);
        assertThat(refusalsOn("n1"))
                .singleElement()
                .asString()
                .contains("n2 runs Lockstep from before 0.11", "Upgrade all hosts to 0.11 first");

        start("n2", null);
        assertThat(increment("n1")).isEqualTo(2);
        hosts.pass(60_000);
        assertThat(refusalsOn("n1")).isEmpty();
    }

    /** 4 is the level of 0.11. */
    @ParameterizedTest
    @ValueSource(ints = {4, 10})
    void hostOfTheOldestOrALaterReleaseIsNotRefused(int level) {
        restartSecondHost(message -> withLevel(message, level));

        assertThat(increment("n1")).isEqualTo(2);
        assertThat(refusalsOn("n1")).isEmpty();
    }

    @Test
    void hostWhoseAttributesAreLostIsNotRefused() {
        restartSecondHost(message -> message instanceof AttributesReply ? null : message);

        assertThat(increment("n1")).isEqualTo(2);
        assertThat(refusalsOn("n1")).isEmpty();
    }

    /** The others remember the old attributes, as they do when all hosts are upgraded together. */
    @Test
    void rememberedAttributesOfAnOldHostRefuseNothing() {
        restartSecondHost(OldHostGateTest::asTooOld);
        hosts.kill("n2");
        start("n1", null);
        start("n2", null);

        assertThat(increment("n1")).isEqualTo(2);
        assertThat(refusalsOn("n1")).isEmpty();
    }
}
