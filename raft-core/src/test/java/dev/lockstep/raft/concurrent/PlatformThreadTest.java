package dev.lockstep.raft.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PlatformThreadTest {
    @Test
    void startIsRepeatedAtTheThreadLimit() {
        AtomicInteger attempts = new AtomicInteger();

        PlatformThread.retry(
                () -> {
                    if (attempts.incrementAndGet() < 3) {
                        throw new OutOfMemoryError("unable to create native thread");
                    }
                });

        assertThat(attempts).hasValue(3);
    }

    @Test
    void secondStartFailsAsUsual() {
        Thread thread = PlatformThread.newPersistentDaemon("once", () -> {});
        thread.start();

        assertThatThrownBy(thread::start).isInstanceOf(IllegalThreadStateException.class);
    }
}
