package dev.lockstep.raft.testkit.runtime.capability;

import static dev.lockstep.raft.model.MemberCapabilities.CURRENT_LEVEL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.testkit.machines.Sum;
import dev.lockstep.raft.testkit.runtime.SimulatedHosts;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class FeatureLevelTest {
    private final SimulatedHosts hosts = new SimulatedHosts();

    private static Message withPreviousLevel(Message message) {
        if (!(message instanceof AttributesReply reply)) {
            return message;
        }
        Map<String, String> attributes = new TreeMap<>(reply.attributes());
        attributes.put("lockstep.feature-level", Integer.toString(CURRENT_LEVEL - 1));
        return new AttributesReply(reply.id(), attributes);
    }

    private void start(String node, UnaryOperator<Message> rewrite) {
        hosts.rewriteMessages(rewrite);
        hosts.start(node, new Sum(), builder -> {});
    }

    private int levelOnFirstHost() {
        hosts.pass(10_000);
        return hosts.on("n1").capabilities().featureLevel();
    }

    @Test
    void newLevelIsAvailableOnlyWhileEveryMemberHasIt() {
        start("n1", null);
        start("n2", null);
        start("n3", FeatureLevelTest::withPreviousLevel);
        assertThat(levelOnFirstHost()).isEqualTo(CURRENT_LEVEL - 1);

        hosts.kill("n3");
        start("n1", null);
        assertThat(levelOnFirstHost()).as("while that member is down").isEqualTo(CURRENT_LEVEL - 1);

        start("n3", null);
        assertThat(levelOnFirstHost()).isEqualTo(CURRENT_LEVEL);

        start("n2", FeatureLevelTest::withPreviousLevel);
        assertThat(levelOnFirstHost()).as("after a rollback").isEqualTo(CURRENT_LEVEL - 1);
    }
}
