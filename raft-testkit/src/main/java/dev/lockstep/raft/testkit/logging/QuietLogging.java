package dev.lockstep.raft.testkit.logging;

import dev.lockstep.raft.runtime.logging.Loggers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.Level;
import org.slf4j.helpers.AbstractLogger;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.spi.CallerBoundaryAware;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Lowers Lockstep's log messages to TRACE on threads that run a simulation, where warnings about
 * injected faults are expected. DEBUG would not do: it is Logback's default level.
 */
public final class QuietLogging implements Loggers.Decorator {
    private static final ThreadLocal<Boolean> QUIET = ThreadLocal.withInitial(() -> false);

    public static boolean isQuiet() {
        return QUIET.get();
    }

    /** Sets whether the calling thread is quiet, and returns the previous setting. */
    public static boolean setQuiet(boolean quiet) {
        boolean previous = QUIET.get();
        QUIET.set(quiet);
        return previous;
    }

    @Override
    public Logger decorate(Logger logger) {
        return new QuietLogger(logger);
    }

    private static final class QuietLogger extends LegacyAbstractLogger {
        private static final long serialVersionUID = 1;

        private final transient Logger target;

        QuietLogger(Logger target) {
            this.target = target;
            this.name = target.getName();
        }

        private static Level effective(Level level) {
            return isQuiet() ? Level.TRACE : level;
        }

        @Override
        public boolean isTraceEnabled() {
            return target.isEnabledForLevel(effective(Level.TRACE));
        }

        @Override
        public boolean isDebugEnabled() {
            return target.isEnabledForLevel(effective(Level.DEBUG));
        }

        @Override
        public boolean isInfoEnabled() {
            return target.isEnabledForLevel(effective(Level.INFO));
        }

        @Override
        public boolean isWarnEnabled() {
            return target.isEnabledForLevel(effective(Level.WARN));
        }

        @Override
        public boolean isErrorEnabled() {
            return target.isEnabledForLevel(effective(Level.ERROR));
        }

        @Override
        protected String getFullyQualifiedCallerName() {
            return AbstractLogger.class.getName();
        }

        @Override
        protected void handleNormalizedLoggingCall(
                Level level,
                @Nullable Marker marker,
                String pattern,
                Object @Nullable [] arguments,
                @Nullable Throwable cause) {
            LoggingEventBuilder event = target.atLevel(effective(level)).setCause(cause);
            if (event instanceof CallerBoundaryAware located) {
                located.setCallerBoundary(getFullyQualifiedCallerName());
            }
            if (marker != null) {
                event = event.addMarker(marker);
            }
            event.log(pattern, arguments == null ? new Object[0] : arguments);
        }
    }
}
