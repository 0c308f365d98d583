package dev.lockstep.examples.kv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.redis.RedisDecoder;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class LineEndingNormalizerTest {
    @Test
    void bareLineFeedsEndOnlyInlineCommandsInAnyFragmentation() {
        byte[] bytes =
                "PING\n\n*2\r\n$10\r\na\n$9\r\nbcd\n\r\n$0\r\n\r\nGET a\r\nGET b\n"
                        .getBytes(StandardCharsets.US_ASCII);
        for (int step = 1; step <= bytes.length; step++) {
            EmbeddedChannel channel =
                    new EmbeddedChannel(
                            new LineEndingNormalizer(),
                            new RedisDecoder(true),
                            new RequestAssembler(1000, new RequestMemory(1000)));
            for (int at = 0; at < bytes.length; at += step) {
                channel.writeInbound(
                        Unpooled.copiedBuffer(bytes, at, Math.min(step, bytes.length - at)));
            }
            assertThat(channel.inboundMessages())
                    .containsExactly(
                            command("PING"),
                            command("a\n$9\r\nbcd\n", ""),
                            command("GET", "a"),
                            command("GET", "b"));
            channel.finishAndReleaseAll();
        }
    }

    private static ClientRequest command(String... words) {
        return new ClientRequest.Command(Arguments.of(words));
    }
}
