package dev.lockstep.raft.runtime.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class LogRateLimiterTest {
    @Test
    void warningsAndErrorsEachHaveTheirLimitInEverySecond() {
        AtomicLong nanos = new AtomicLong();
        LogRateLimiter limiter = new LogRateLimiter(nanos::get, Level.WARN);
        for (int second = 0; second < 2; second++) {
            assertThat(IntStream.range(0, 500).filter(i -> limiter.tryAcquire(false))).hasSize(100);
            assertThat(IntStream.range(0, 500).filter(i -> limiter.tryAcquire(true))).hasSize(100);
            nanos.addAndGet(1_000_000_000);
        }
    }
}
