package dev.lockstep.examples.kv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.redis.RedisDecoder;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RequestAssemblerTest {
    private static final int MAX_BYTES = 2_000_000;

    private final RequestMemory memory = new RequestMemory(100_000);
    private final EmbeddedChannel channel =
            new EmbeddedChannel(new RedisDecoder(true), new RequestAssembler(MAX_BYTES, memory));

    private void receive(String bytes) {
        channel.writeInbound(Unpooled.copiedBuffer(bytes, StandardCharsets.US_ASCII));
    }

    @AfterEach
    void disconnectReleasesMemory() {
        channel.finishAndReleaseAll();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void aLengthAloneTakesNoMemory() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        receive("*1001\r\n$1\r\nx\r\n"); // loads the classes
        long before = threads.getCurrentThreadAllocatedBytes();
        receive("$1000000\r\nx");
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(500_000);
    }

    @Test
    void smallArgumentsIncludeObjectOverhead() {
        int objectsBytes = 24 + 24; // a payload and its array
        receive("*1001\r\n" + "$1\r\nx\r\n".repeat(1000));
        assertThat(memory.usedBytes()).isBetween(1000L * objectsBytes, 1500L * objectsBytes);
        receive("$1\r\nx\r\n");
        assertThat(memory.usedBytes()).isZero();
        assertThat(channel.<ClientRequest>readInbound().memoryBytes())
                .isBetween(1000L * objectsBytes, 1500L * objectsBytes);
    }

    @Test
    void fragmentedArgumentIsReassembled() {
        String word = "0123456789".repeat(5000);
        receive("*2\r\n$50000\r\n");
        for (int at = 0; at < word.length(); at += 1000) {
            receive(word.substring(at, at + 1000));
            assertThat(memory.usedBytes()).isEqualTo(at + 1000L);
        }
        receive("\r\n$0\r\n\r\n");
        assertThat(channel.<ClientRequest>readInbound())
                .isEqualTo(new ClientRequest.Command(Arguments.of(word, "")));
    }

    @Test
    void partialRequestIsDroppedWhenMemoryIsFull() {
        RequestMemory.Share others = memory.new Share();
        others.set(70_000);
        receive("*1\r\n$50000\r\n" + "x".repeat(20_000));
        assertThat(memory.usedBytes()).isEqualTo(90_000);
        receive("x".repeat(20_000));
        assertThat(memory.usedBytes()).isEqualTo(70_000);
        receive("x".repeat(10_000) + "\r\n*1\r\n$4\r\nPING\r\n");
        assertThat(channel.<ClientRequest>readInbound())
                .isEqualTo(new ClientRequest.Rejected("", RequestMemory.FULL));
        assertThat(channel.<ClientRequest>readInbound())
                .isEqualTo(new ClientRequest.Command(Arguments.of("PING")));
        others.set(0);
    }
}
