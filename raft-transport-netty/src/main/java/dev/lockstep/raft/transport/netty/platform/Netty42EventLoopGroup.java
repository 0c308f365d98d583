package dev.lockstep.raft.transport.netty.platform;

import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.RejectedExecutionHandlers;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * The event loop on Netty 4.2; never loaded on 4.1. Under a continuous stream of tasks it polls its
 * sockets every 100 ms. Netty's default of one second is as long as an election timeout.
 */
final class Netty42EventLoopGroup extends MultiThreadIoEventLoopGroup {
    private static final long TASKS_MILLIS = 100;
    private static final long RESTART_PAUSE_NANOS = 100_000_000;

    private final Consumer<Throwable> onFailure;

    Netty42EventLoopGroup(ThreadFactory threads, boolean epoll, Consumer<Throwable> onFailure) {
        super(1, threads, epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
        this.onFailure = onFailure;
        LockSupport.parkNanos(0); // resolves the class, which a full heap would prevent
    }

    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... unused) {
        return new SingleThreadIoEventLoop(
                this,
                executor,
                handlers,
                Integer.MAX_VALUE,
                RejectedExecutionHandlers.reject(),
                TASKS_MILLIS) {
            // Survives an error, because only this thread can close the sockets.
            @Override
            protected void run() {
                do {
                    try {
                        super.run();
                        return;
                    } catch (Throwable e) {
                        onFailure.accept(e);
                        LockSupport.parkNanos(RESTART_PAUSE_NANOS);
                    }
                } while (!isShuttingDown());
            }
        };
    }
}
