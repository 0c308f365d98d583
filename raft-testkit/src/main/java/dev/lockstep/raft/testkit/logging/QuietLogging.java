package dev.lockstep.raft.testkit.logging;

import dev.lockstep.raft.runtime.logging.Loggers;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.slf4j.Logger;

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
        // A proxy, because SLF4J 1.7 and 2 share no base class for loggers.
        return (Logger)
                Proxy.newProxyInstance(
                        Logger.class.getClassLoader(),
                        new Class<?>[] {Logger.class},
                        (proxy, method, arguments) -> {
                            try {
                                return (isQuiet() ? atTrace(method) : method)
                                        .invoke(logger, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getTargetException();
                            }
                        });
    }

    private static Method atTrace(Method method) throws NoSuchMethodException {
        return switch (method.getName()) {
            case "debug", "info", "warn", "error" ->
                    Logger.class.getMethod("trace", method.getParameterTypes());
            case "isDebugEnabled", "isInfoEnabled", "isWarnEnabled", "isErrorEnabled" ->
                    Logger.class.getMethod("isTraceEnabled", method.getParameterTypes());
            default -> method;
        };
    }
}
