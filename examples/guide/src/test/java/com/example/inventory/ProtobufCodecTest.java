package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.StringValue;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import org.junit.jupiter.api.Test;

class ProtobufCodecTest {
    private final Codec<StringValue> codec = new ProtobufCodec<>(StringValue.parser());

    @Test
    void messagesSurviveEncoding() {
        assertThat(codec.decode(codec.encode(StringValue.of("fig"))).getValue()).isEqualTo("fig");
        assertThat(codec.decode(codec.encode(StringValue.of(""))).getValue()).isEmpty();
    }

    @Test
    void sliceOfLargerArrayIsDecoded() {
        byte[] bytes = {-1, 10, 1, 'a', -1};
        assertThat(codec.decode(Payload.wrap(bytes, 1, 3)).getValue()).isEqualTo("a");
    }

    @Test
    void truncatedMessageIsRefused() {
        Payload truncated = Payload.wrap(new byte[] {10, 2, 'a'});
        assertThatIllegalArgumentException().isThrownBy(() -> codec.decode(truncated));
    }
}
