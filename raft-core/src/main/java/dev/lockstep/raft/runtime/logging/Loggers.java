package dev.lockstep.raft.runtime.logging;

import java.util.ServiceLoader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates loggers. They are SLF4J's own unless the testkit is present, which wraps them to keep
 * simulated hosts quiet.
 */
public final class Loggers {
    /** The service that the testkit provides. */
    public interface Decorator {
        Logger decorate(Logger logger);
    }

    private static final Decorator DECORATOR =
            ServiceLoader.load(Decorator.class, Loggers.class.getClassLoader())
                    .findFirst()
                    .orElse(logger -> logger);

    private Loggers() {}

    public static Logger of(Class<?> owner) {
        return DECORATOR.decorate(LoggerFactory.getLogger(owner));
    }
}
