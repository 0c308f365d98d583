package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NettyOptionsTest {
    @Test
    void anOptionOutOfItsBoundsIsNamed() {
        assertRefused("maxFrameBytes", NettyOptions.defaults().with().maxFrameBytes(0));
        assertRefused("maxFrameBytes", NettyOptions.defaults().with().maxFrameBytes(1 << 31));
        assertRefused(
                "maxQueuedControlBytes", NettyOptions.defaults().with().maxQueuedControlBytes(0));
        assertRefused(
                "maxQueuedSnapshotBytes", NettyOptions.defaults().with().maxQueuedSnapshotBytes(0));
        assertRefused("maxQueuedLogBytes", NettyOptions.defaults().with().maxQueuedLogBytes(0));
        assertRefused(
                "connectTimeout", NettyOptions.defaults().with().connectTimeout(Duration.ZERO));
        assertRefused(
                "handshakeTimeout",
                NettyOptions.defaults().with().handshakeTimeout(Duration.ofDays(2)));
        assertRefused(
                "keepaliveInterval",
                NettyOptions.defaults().with().keepaliveInterval(Duration.ofNanos(5)));
        assertRefused(
                "maxBackoff",
                NettyOptions.defaults()
                        .with()
                        .backoff(Duration.ofSeconds(2), Duration.ofSeconds(1)));
    }

    @Test
    void builderStartsWithTheValuesOfItsSource() {
        NettyOptions some =
                NettyOptions.defaults().with().maxQueuedLogBytes(5).maxFrameBytes(1 << 20).build();
        assertThat(some.with().build()).isEqualTo(some);
        assertThat(some.connectTimeout()).isEqualTo(NettyOptions.defaults().connectTimeout());
    }

    @Test
    void aHostWhoseCommandsWouldNotFitIntoAFrameDoesNotStart(@TempDir Path folder) {
        NettyOptions small = NettyOptions.defaults().with().maxFrameBytes(64 * 1024).build();
        RaftHost.Builder host =
                RaftHost.builder()
                        .cluster("test")
                        .node("n1")
                        .peers("n1=localhost:1")
                        .storage(FileStorage.in(folder.resolve("n1")))
                        .transport(NettyTransport.plaintext(small));
        assertThatThrownBy(host::start)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("65536", "max-payload-bytes", "1048576");
        assertThat(folder).isEmptyDirectory();
    }

    private static void assertRefused(String option, NettyOptions.Builder builder) {
        assertThatThrownBy(builder::build)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(option);
    }
}
