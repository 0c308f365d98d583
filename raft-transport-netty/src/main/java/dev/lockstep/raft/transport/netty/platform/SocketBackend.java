package dev.lockstep.raft.transport.netty.platform;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultithreadEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/** Chooses epoll or NIO, and the event loop of Netty 4.1 or 4.2. */
public final class SocketBackend {
    private static final boolean EPOLL = isEpollUsable();

    private SocketBackend() {}

    public static String name() {
        return EPOLL ? "epoll" : "NIO";
    }

    public static EventLoopGroup newLoop(ThreadFactory threads, Consumer<Throwable> onFailure) {
        BufferInitializer.run();
        return newLoop(threads, EPOLL, onFailure);
    }

    @SuppressWarnings("deprecation") // Netty 4.1 has no other event loop groups.
    private static EventLoopGroup newLoop(
            ThreadFactory threads, boolean epoll, Consumer<Throwable> onFailure) {
        // Netty 4.2 changed this superclass.
        if (NioEventLoopGroup.class.getSuperclass() != MultithreadEventLoopGroup.class) {
            return new Netty42EventLoopGroup(threads, epoll, onFailure);
        }
        // These loops divide their time between tasks and sockets by default.
        if (epoll) {
            return new EpollEventLoopGroup(1, threads);
        }
        return new NioEventLoopGroup(1, threads);
    }

    /** Returns a loop for NIO sockets, even where epoll is available. */
    public static EventLoopGroup newNioLoop(ThreadFactory threads, Consumer<Throwable> onFailure) {
        return newLoop(threads, false, onFailure);
    }

    public static Class<? extends ServerChannel> serverChannel() {
        return EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    public static Bootstrap client(long maxUnsentBytes) {
        if (!EPOLL) {
            return new Bootstrap().channel(NioSocketChannel.class);
        }
        // Without this limit, control messages would wait behind megabytes in the kernel's buffer.
        return new Bootstrap()
                .channel(EpollSocketChannel.class)
                .option(EpollChannelOption.TCP_NOTSENT_LOWAT, maxUnsentBytes);
    }

    private static boolean isEpollUsable() {
        try {
            return Dependencies.epollMatches() && Epoll.isAvailable();
        } catch (NoClassDefFoundError absent) {
            return false; // the epoll artifacts are optional
        } catch (LinkageError e) {
            TransportLog.LOG.error(
                    "epoll is incompatible with the rest of Netty, so NIO is used. Import io.netty:netty-bom",
                    e);
            return false;
        }
    }
}
