package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * A mistake that is planted in a correct plug-in.
 *
 * @param test the contract test that must fail
 * @param rule a part of that failure's message
 * @param methods a pattern for the methods that the body replaces
 */
record Mistake<T>(String test, String rule, String methods, Body<T> body) {
    interface Body<T> {
        Object run(Call<T> call) throws Exception;
    }

    /** An intercepted call, with the correct plug-in. */
    @SuppressWarnings("ArrayRecordComponent") // the proxy's own arguments
    record Call<T>(T real, String method, Object[] args, Callable<Object> original) {
        @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
        <A> A arg(int index) {
            return (A) args[index];
        }

        @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
        <R> R proceed() throws Exception {
            return (R) original.call();
        }

        Object proceedWith(int index, Object value) throws Exception {
            args[index] = value;
            return original.call();
        }
    }

    <A> A plantIn(Class<A> api, A target, T real, String prefix) {
        return Intercept.around(
                api, target, (name, args, proceed) -> call(real, prefix + name, args, proceed));
    }

    Object call(T real, String method, Object[] args, Callable<Object> proceed) throws Exception {
        return method.matches(methods)
                ? body.run(new Call<>(real, method, args, proceed))
                : proceed.call();
    }

    void assertReportedBy(DiscoverySelector selected) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request().selectors(selected).build(),
                        listener);
        assertThat(listener.getSummary().getFailures()).hasSize(1);
        assertThat(listener.getSummary().getFailures().get(0).getException())
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(rule);
    }

    static List<Method> testsOf(Class<?> cases) {
        return Stream.of(cases.getDeclaredMethods())
                .filter(method -> method.isAnnotationPresent(Test.class))
                .toList();
    }

    @Override
    public String toString() {
        return test + ": " + rule;
    }
}
