package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SampleMessagesTest {
    @Test
    void everyMessageTypeHasASample() {
        List<Message> all = new ArrayList<>(SampleMessages.required());
        all.addAll(SampleMessages.optional());
        assertThat(all)
                .<Class<?>>extracting(Message::getClass)
                .containsOnly(Message.class.getPermittedSubclasses());
    }

    @Test
    void transportsNeedNotCarrySnapshotCompression() {
        assertThat(SampleMessages.required())
                .noneMatch(message -> message instanceof CompressedChunk)
                .noneMatch(
                        message ->
                                message instanceof FetchSnapshot request
                                        && request.acceptsCompressed());
    }
}
