package dev.lockstep.examples.kv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.lockstep.raft.spi.MemoryBudget;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RequestDecoderTest {
    private static final int MAX_BYTES = 2_000_000;

    private final RequestMemory memory = new RequestMemory(new MemoryBudget(1 << 20));
    private final EmbeddedChannel channel =
            new EmbeddedChannel(new RequestDecoder(MAX_BYTES, memory));

    private void receive(String bytes) {
        channel.writeInbound(Unpooled.copiedBuffer(bytes, StandardCharsets.ISO_8859_1));
    }

    @AfterEach
    void disconnectReleasesMemory() {
        channel.finishAndReleaseAll();
        assertThat(memory.usedBytes()).isZero();
    }

    private static ClientRequest command(String... words) {
        return new ClientRequest.Command(Arguments.of(words));
    }

    private void assertDecodesInAnyFragmentation(String input, ClientRequest... expected) {
        byte[] bytes = input.getBytes(StandardCharsets.UTF_8);
        for (int step = 1; step <= bytes.length; step++) {
            EmbeddedChannel fragmented = new EmbeddedChannel(new RequestDecoder(50, memory));
            for (int at = 0; at < bytes.length; at += step) {
                fragmented.writeInbound(
                        Unpooled.copiedBuffer(bytes, at, Math.min(step, bytes.length - at)));
            }
            assertThat(fragmented.inboundMessages())
                    .as("%s in steps of %d", input, step)
                    .containsExactlyElementsOf(List.of(expected));
            fragmented.finishAndReleaseAll();
        }
    }

    private void assertMalformed(String input, String error) {
        ClientRequest expected = new ClientRequest.ProtocolError("ERR Protocol error: " + error);
        assertDecodesInAnyFragmentation(input, expected);
        assertDecodesInAnyFragmentation(input + "PING\r\n", expected);
    }

    @Test
    void decodesArraysAndInlineCommands() {
        assertDecodesInAnyFragmentation(
                "PING\n\n*0\r\n*-1\r\n*-5\r\n*-4294967295\r\n*-9223372036854775808\r\n*2\r\n$10\r\na\n$9\r\nbcd\n\r\n$0\r\n\r\nGET é\r\nGET b\n",
                command("PING"),
                command("a\n$9\r\nbcd\n", ""),
                command("GET", "é"),
                command("GET", "b"));
    }

    @Test
    void oversizedRequestIsSkipped() {
        assertDecodesInAnyFragmentation(
                "*3\r\n$3\r\nSET\r\n$40\r\n" + "x".repeat(40) + "\r\n$1\r\nv\r\n*1\r\n$1\r\na\r\n",
                new ClientRequest.Rejected(
                        "set",
                        "ERR request exceeds maximum allowed size (50 bytes); split it into smaller commands"),
                command("a"));
    }

    @Test
    void nothingIsDecodedAfterMalformedInput() {
        for (String length :
                List.of(
                        "",
                        "-",
                        "-0",
                        "01",
                        "-9223372036854775809",
                        "1-",
                        "1x",
                        "1\r",
                        "4294967297",
                        "0".repeat(30))) {
            assertMalformed("*" + length + "\r\n", "invalid multibulk length");
            assertMalformed("*1\r\n$" + length + "\r\n", "invalid bulk length");
        }
        assertMalformed("*1\n", "invalid multibulk length");
        assertMalformed("*1\r\n$1\r\nab\r\n", "expected CRLF after a bulk string");
        assertMalformed("*2\r\n$1\r\na\r\n*1\r\n", "expected '$', got '*'");
        assertMalformed("*1\r\n$-2\r\n", "invalid bulk length");
        assertMalformed("\0AAAA\n", "NUL byte in inline request");
        assertMalformed("+OK\r\n", "expected '*'");
    }

    @Test
    void unfinishedInlineCommandIsLimited() {
        receive("x".repeat(4096));
        assertThat(channel.inboundMessages()).isEmpty();
        receive("x");
        assertThat(channel.inboundMessages())
                .containsExactly(
                        new ClientRequest.ProtocolError(
                                "ERR Protocol error: too big inline request"));
    }

    @Test
    void declaredLengthIsNotAllocatedBeforeTheDataArrives() {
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
        others.set(260_000); // requests may take 280 KiB of this budget
        receive("*1\r\n$50000\r\n" + "x".repeat(20_000));
        assertThat(memory.usedBytes()).isEqualTo(280_000);
        receive("x".repeat(20_000));
        assertThat(memory.usedBytes()).isEqualTo(260_000);
        receive("x".repeat(10_000) + "\r\n*1\r\n$4\r\nPING\r\n");
        assertThat(channel.<ClientRequest>readInbound())
                .isEqualTo(new ClientRequest.Unbuffered("", 50_056));
        assertThat(channel.<ClientRequest>readInbound())
                .isEqualTo(new ClientRequest.Command(Arguments.of("PING")));
        others.set(0);
    }
}
