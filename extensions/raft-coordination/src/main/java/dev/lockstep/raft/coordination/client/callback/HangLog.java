package dev.lockstep.raft.coordination.client.callback;

import java.util.List;

/** Logs the callbacks that hang, at a limited rate because hundreds can wait for the same thing. */
final class HangLog {
    private static final int STACKS_PER_PERIOD = 8;

    private final long hangNanos;
    private long periodNanos;
    private int warnings;
    private int notices;

    HangLog(long hangNanos) {
        this.hangNanos = hangNanos;
    }

    void tick(List<RunningCallback> running, long tickNanos) {
        periodNanos += tickNanos;
        if (periodNanos >= hangNanos) {
            periodNanos = 0;
            warnings = 0;
            notices = 0;
        }
        for (RunningCallback callback : running) {
            if (callback.tick(tickNanos, hangNanos)) {
                int count = callback.isLeading() ? ++notices : ++warnings;
                if (count <= STACKS_PER_PERIOD) {
                    callback.report(running.size());
                }
            }
        }
    }
}
