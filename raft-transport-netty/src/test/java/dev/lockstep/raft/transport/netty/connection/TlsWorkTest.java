package dev.lockstep.raft.transport.netty.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.transport.netty.LeakChecked;
import dev.lockstep.raft.transport.netty.NettyOptions;
import dev.lockstep.raft.transport.netty.NettyTransport;
import dev.lockstep.raft.transport.netty.Samples;
import dev.lockstep.raft.transport.netty.TestAuthority;
import dev.lockstep.raft.transport.netty.TestHost;
import dev.lockstep.raft.transport.netty.TestNet;
import dev.lockstep.raft.transport.netty.TlsOptions;
import dev.lockstep.raft.transport.netty.tls.TlsManager;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The costly part of a handshake of TLS, which waits for its turn. */
class TlsWorkTest extends LeakChecked {
    @TempDir private Path folder;
    private final List<Runnable> work = new ArrayList<>();
    private final EmbeddedChannel accepted = new EmbeddedChannel();
    private SSLEngine engine;

    @BeforeEach
    void receiveHello() throws Exception {
        HostIdentity n1 = Samples.identity("n1", 1);
        TlsOptions options = new TestAuthority(folder, "authority").issue("n1");
        TlsManager tls = new TlsManager(TestNet.keySources(options), SslProvider.JDK, n1);
        NettyTransport unused = NettyTransport.plaintext();
        ConnectionContext host =
                new ConnectionContext(
                        n1,
                        null,
                        Set.of(NodeId.of("n1")),
                        TestNet.settings(NettyOptions.defaults()),
                        new TestHost(n1.node(), unused),
                        accepted.eventLoop(),
                        tls,
                        work::add,
                        new TransportCounters());
        host.secureInbound(accepted);
        engine = accepted.pipeline().get(SslHandler.class).engine();

        EmbeddedChannel dialling = new EmbeddedChannel();
        dialling.pipeline().addLast(tls.handler(dialling, true, Runnable::run));
        accepted.writeInbound(dialling.<ByteBuf>readOutbound());
        dialling.finishAndReleaseAll();
        assertThat(work).hasSize(1);
    }

    @Test
    void tlsWorkRunsForAWaitingConnection() {
        work.get(0).run();
        assertThat(engine.getDelegatedTask()).as("what is left to do").isNull();
        accepted.finishAndReleaseAll();
    }

    @Test
    void tlsWorkIsSkippedForAClosedConnection() {
        accepted.unsafe().close(accepted.newPromise()); // as when the other side hangs up
        work.get(0).run();
        assertThat(engine.getDelegatedTask()).as("what is left to do").isNotNull();
        accepted.finishAndReleaseAll();
    }
}
