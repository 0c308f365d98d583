package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.Message;
import org.junit.jupiter.api.Test;

class SampleMessagesTest {
    @Test
    void everyMessageTypeHasASample() {
        assertThat(SampleMessages.ofEveryType())
                .<Class<?>>extracting(Message::getClass)
                .containsOnly(Message.class.getPermittedSubclasses());
    }
}
