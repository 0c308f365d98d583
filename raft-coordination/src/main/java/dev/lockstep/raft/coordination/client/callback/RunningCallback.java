package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.model.LogText;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times and reports one task. Only the supervisor thread calls its methods. */
final class RunningCallback {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);

    final CallbackSource source;
    final Thread thread;
    private long ticks;
    private long progress;
    private long stalledNanos;
    private boolean leading;
    private boolean reported;

    RunningCallback(CallbackSource source, Thread thread) {
        this.source = source;
        this.thread = thread;
    }

    long ticks() {
        return ticks;
    }

    /** Counts a tick, and returns true once when the callback has reached the limit. */
    boolean tick(long tickNanos, long limitNanos) {
        ticks++;
        long progressNow = source.progress.get();
        boolean leadingNow = source.isLeading.getAsBoolean();
        if (progressNow != progress || leadingNow != leading) {
            progress = progressNow;
            leading = leadingNow;
            stalledNanos = 0;
            reported = false;
        }
        stalledNanos += tickNanos;
        boolean due = !reported && stalledNanos >= limitNanos;
        reported |= due;
        return due;
    }

    boolean isLeading() {
        return leading;
    }

    void report(int running) {
        String name = LogText.escape(source.name);
        StringBuilder stack = new StringBuilder();
        for (StackTraceElement frame : thread.getStackTrace()) {
            stack.append("\n\tat ").append(frame);
        }
        if (leading) {
            LOG.info(
                    "The callback of {} is still running, and its candidate leads:{}", name, stack);
            return;
        }
        String effect =
                switch (source.kind) {
                    case LISTENER -> "It receives nothing more";
                    case FUTURE -> "The future's other stages may wait";
                    case LEADERSHIP -> "Its leadership has ended, and it does not campaign again";
                };
        LOG.warn(
                "A callback of {} has been blocked for {} ms. {} until it returns."
                        + " Callbacks in progress: {}. Stack of {}:{}",
                name,
                TimeUnit.NANOSECONDS.toMillis(stalledNanos),
                effect,
                running,
                thread.getName(),
                stack);
    }
}
