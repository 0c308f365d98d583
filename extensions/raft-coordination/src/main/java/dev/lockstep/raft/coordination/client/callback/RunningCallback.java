package dev.lockstep.raft.coordination.client.callback;

import dev.lockstep.raft.model.LogText;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times and reports one task. Only the supervisor thread changes it. */
final class RunningCallback {
    private static final Logger LOG = LoggerFactory.getLogger(Callbacks.class);
    private static final Pattern WAITING_CLASSES =
            Pattern.compile("(java|jdk|sun)\\..*|.*\\.client\\.(Connection|BlockedCalls)");

    final CallbackSource source;
    final Runnable action;
    final boolean beganWithLock;
    final long waitedNanos;

    /** Identifies this callback together with the stages that overtake it, and so its calls. */
    final Object origin;

    private final CallbackThread thread;
    private final AtomicLong runningNanos = new AtomicLong();
    private long ticks;
    private long stalledNanos;
    private boolean leading;
    private boolean reported;

    RunningCallback(
            CallbackQueue.Task task,
            long waitedNanos,
            CallbackThread thread,
            @Nullable RunningCallback overtaken) {
        source = task.source();
        action = task.action();
        beganWithLock = thread.holdsLock();
        origin = overtaken == null ? new Object() : overtaken.origin;
        this.waitedNanos = waitedNanos;
        this.thread = thread;
    }

    long runningNanos() {
        return runningNanos.get();
    }

    boolean awaitsCompletion() {
        return thread.awaitsCompletion();
    }

    /** Returns the innermost methods, up to the first that is neither the JDK's nor a wait's. */
    List<String> currentMethods() {
        List<String> methods = new ArrayList<>();
        for (StackTraceElement frame : thread.getStackTrace()) {
            methods.add(frame.getClassName() + "." + frame.getMethodName());
            if (!WAITING_CLASSES.matcher(frame.getClassName()).matches()) {
                break;
            }
        }
        return methods;
    }

    long ticks() {
        return ticks;
    }

    /** Counts a tick, and returns true once when the callback has reached the limit. */
    boolean tick(long tickNanos, long limitNanos) {
        ticks++;
        runningNanos.addAndGet(tickNanos);
        boolean leadingNow = source.isLeading.getAsBoolean();
        if (leadingNow != leading) {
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
