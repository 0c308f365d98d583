package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.model.LogText;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Describes and logs exceptions without throwing, so that the caller's error handling still runs.
 * An application's exception may throw from {@code getMessage}, and formatting may fail after an
 * {@link OutOfMemoryError}.
 */
public final class Throwables {
    private static final String UNPRINTABLE = " (message unavailable)";

    private Throwables() {}

    /** Returns {@link Throwable#toString}, or the class name if that throws. */
    public static String text(Throwable thrown) {
        try {
            return String.valueOf(thrown);
        } catch (Throwable e) {
            return thrown.getClass().getName() + UNPRINTABLE;
        }
    }

    /**
     * Logs an error with its stack trace.
     *
     * @param format has one placeholder, for {@code about}
     */
    public static void log(Logger log, String format, Object about, Throwable thrown) {
        try {
            log(log, Level.ERROR, format, new Object[] {about, thrown});
        } catch (Throwable e) {
            // Out of memory even for the argument array.
        }
    }

    /** Logs a message. As in SLF4J, the last argument may be an exception. */
    public static void log(Logger log, Level level, String format, @Nullable Object... about) {
        try {
            write(log, level, format, escape(about));
        } catch (Throwable e) {
            logStack(log, level, format, about);
        }
    }

    /** An application's exception, and any text made from it, may quote a client's command. */
    private static @Nullable Object[] escape(@Nullable Object[] about) {
        @Nullable Object[] escaped = about.clone();
        for (int i = 0; i < about.length; i++) {
            if (about[i] instanceof Throwable thrown) {
                escaped[i] = LogText.escapeMessages(thrown);
            } else if (about[i] instanceof String text) {
                escaped[i] = LogText.escape(text);
            }
        }
        return escaped;
    }

    /** Retries with a substitute exception that keeps the class name and stack trace. */
    private static void logStack(Logger log, Level level, String format, @Nullable Object[] about) {
        try {
            @Nullable Object[] printable = about.clone();
            int last = about.length - 1;
            if (last >= 0 && about[last] instanceof Throwable thrown) {
                Throwable standIn = new Throwable(thrown.getClass().getName() + UNPRINTABLE);
                standIn.setStackTrace(thrown.getStackTrace());
                printable[last] = standIn;
            }
            write(log, level, format, printable);
        } catch (Throwable e) {
            loggingFailed(format, e);
        }
    }

    /**
     * Reports a logger that cannot be linked on standard error, since it would otherwise hide every
     * error. Other failures, such as a full heap, are transient and cost only this message.
     */
    public static void loggingFailed(String format, Throwable failure) {
        if (!(failure instanceof LinkageError)) {
            return;
        }
        try {
            System.err.println(
                    "Lockstep could not log \""
                            + format
                            + "\": "
                            + text(failure)
                            + ". Use slf4j-api 1.7.36 or later and a logging backend that matches it.");
        } catch (Throwable e) {
            // Out of memory: the caller's error handling must still run.
        }
    }

    private static void write(Logger log, Level level, String format, @Nullable Object[] about) {
        switch (level) {
            case ERROR -> log.error(format, about);
            case WARN -> log.warn(format, about);
            default -> log.info(format, about);
        }
    }
}
