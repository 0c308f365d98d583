package dev.lockstep.raft.transport.netty.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LoopThreadTest {
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final LoopThread thread = new LoopThread("loop-under-test", failures::add);

    @Test
    void errorThatEndsTheLoopIsReported() {
        Error error = new OutOfMemoryError("Java heap space");
        runToEnd(
                () -> {
                    throw error;
                });
        assertThat(failures).containsExactly(error);
    }

    @Test
    void loopThatEndsByItselfIsReported() {
        runToEnd(() -> {});
        assertThat(failures).singleElement().asString().contains("event loop has ended");
    }

    @Test
    void shutdownIsNotReported() {
        runToEnd(thread::expectEnd);
        assertThat(failures).isEmpty();
    }

    /** Waits on a future that never completes, like that of a loop that died on a full heap. */
    private void runToEnd(Runnable loop) {
        thread.newThread(loop).start();
        thread.await(ImmediateEventExecutor.INSTANCE.newPromise());
    }
}
