package dev.lockstep.raft.transport.netty.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.DefaultEventLoop;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NettyEventLoopTest {
    /** Takes no more tasks when it runs the last ones, as Netty's do. */
    private static final class EndingLoop extends DefaultEventLoop {
        private volatile boolean isShut;

        @Override
        public void execute(Runnable task) {
            if (isShut) {
                throw new RejectedExecutionException("it ends");
            }
            super.execute(task);
        }
    }

    @Test
    void taskAfterShutdownWaitsForTheLoopToTerminate() throws InterruptedException {
        EndingLoop loop = new EndingLoop();
        NettyEventLoop lent = new NettyEventLoop(loop, new LoopThread("unused", cause -> {}));
        List<String> done = new CopyOnWriteArrayList<>();
        Thread late = new Thread(() -> lent.execute(() -> done.add("late")));
        lent.execute(
                () -> {
                    loop.isShut = true;
                    late.start();
                    await().until(
                                    () ->
                                            late.getState() == Thread.State.TIMED_WAITING
                                                    || late.getState() == Thread.State.TERMINATED);
                    lent.execute(() -> done.add("in the loop"));
                    done.add("last");
                });
        loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).awaitUninterruptibly();
        late.join();
        assertThat(done).containsExactly("in the loop", "last", "late");
    }
}
