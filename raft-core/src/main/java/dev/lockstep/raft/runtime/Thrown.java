package dev.lockstep.raft.runtime;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Tells of what was thrown, and throws nothing itself. An exception may be the application's, and
 * throw once more when it is asked for its message; and after an {@link OutOfMemoryError} there may
 * be no memory for the words either. Whoever tells has something to do that matters more.
 */
final class Thrown {
    private static final String UNPRINTABLE = " (its message can't be had)";

    private Thrown() {}

    /** As {@link Throwable#toString}. */
    static String text(Throwable thrown) {
        try {
            return String.valueOf(thrown);
        } catch (Throwable e) {
            return thrown.getClass().getName() + UNPRINTABLE;
        }
    }

    /** Describes the error and its remedy, for the message of a fault. */
    static String outOfMemory(OutOfMemoryError error) {
        return "the JVM ran out of memory ("
                + text(error)
                + "). Acknowledged writes are safe. Raise the limit that was reached (-Xmx,"
                + " -XX:MaxDirectMemorySize or the thread limit) and restart.";
    }

    /**
     * Logs it as an error, with its stack.
     *
     * @param format has one place, for {@code about}
     */
    static void log(Logger log, String format, Object about, Throwable thrown) {
        try {
            log(log, Level.ERROR, format, new Object[] {about, thrown});
        } catch (Throwable e) {
            // There is no memory even for that.
        }
    }

    /**
     * @param about for the places in the format, and then what was thrown, if anything was
     */
    static void log(Logger log, Level level, String format, @Nullable Object... about) {
        try {
            write(log, level, format, about);
        } catch (Throwable e) {
            logStack(log, level, format, about);
        }
    }

    /** Where it was thrown is known all the same. */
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
    static void loggingFailed(String format, Throwable failure) {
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
