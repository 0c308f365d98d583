package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.spi.RaftListener;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Forwards each event to one of the testkit's listeners, then to the test's. */
final class CompositeListener implements InvocationHandler {
    private final RaftListener checker;
    private final RaftListener tests;

    private CompositeListener(RaftListener checker, RaftListener tests) {
        this.checker = checker;
        this.tests = tests;
    }

    static RaftListener of(RaftListener checker, RaftListener tests) {
        return (RaftListener)
                Proxy.newProxyInstance(
                        RaftListener.class.getClassLoader(),
                        new Class<?>[] {RaftListener.class},
                        new CompositeListener(checker, tests));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
            throws Throwable {
        try {
            Object unusedNothing = method.invoke(checker, args);
            return method.invoke(tests, args);
        } catch (InvocationTargetException e) {
            throw e.getCause() == null ? e : e.getCause();
        }
    }
}
