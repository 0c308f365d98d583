package dev.lockstep.raft.transport.netty.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QuietSslHandlerTest {
    private final List<Runnable> steps = new ArrayList<>();
    private EmbeddedChannel channel;

    /** The server has no certificate, so the step that handles the hello will fail. */
    @BeforeEach
    void receiveHello() throws Exception {
        SSLEngine client = SSLContext.getDefault().createSSLEngine();
        client.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(1 << 15);
        client.wrap(ByteBuffer.allocate(0), hello);
        SSLEngine server = SSLContext.getDefault().createSSLEngine();
        server.setUseClientMode(false);
        channel = new EmbeddedChannel(new QuietSslHandler(server, steps::add));
        channel.writeInbound(Unpooled.wrappedBuffer(hello.flip()));
        assertThat(steps).hasSize(1);
    }

    @Test
    void closeDoesNotWaitForARunningStep() {
        assertThat(channel.pipeline().close().isDone()).isTrue();
    }

    @Test
    void stepThatFailsAfterTheCloseDoesNotReachTheEndOfThePipeline() {
        channel.unsafe().close(channel.voidPromise()); // as when the other side closes
        channel.runPendingTasks();
        steps.get(0).run();
        channel.runPendingTasks();
        assertThatCode(channel::checkException).doesNotThrowAnyException();
    }
}
