package dev.lockstep.raft.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class TlsAlertLingerTest {
    @Test
    void rejectedClientIsReadUntilItLeavesTimesOutOrIsEvicted() {
        List<Consumer<EmbeddedChannel>> endings =
                List.of(
                        channel ->
                                channel.pipeline()
                                        .fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE),
                        channel -> {
                            channel.advanceTimeBy(1, TimeUnit.MINUTES);
                            channel.runPendingTasks();
                        },
                        TlsAlertLinger::cutShort);
        for (Consumer<EmbeddedChannel> ending : endings) {
            EmbeddedChannel channel =
                    new EmbeddedChannel(
                            new TlsAlertLinger(
                                    ImmediateEventExecutor.INSTANCE.newFailedFuture(
                                            new SSLHandshakeException("untrusted"))));
            channel.freezeTime();
            var closed = channel.pipeline().close();
            assertThat(channel.writeInbound("request")).isFalse();
            assertThat(channel.isOpen()).isTrue();

            ending.accept(channel);

            assertThat(channel.isOpen()).isFalse();
            assertThat(closed.isSuccess()).isTrue();
        }
    }

    @Test
    void otherConnectionsCloseAtOnce() {
        EmbeddedChannel channel =
                new EmbeddedChannel(
                        new TlsAlertLinger(
                                ImmediateEventExecutor.INSTANCE.newSucceededFuture("done")));
        assertThat(channel.pipeline().close().isSuccess()).isTrue();
    }
}
