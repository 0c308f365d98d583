package dev.lockstep.raft.testkit.contract;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.Callable;

/** Wraps an implementation to change its behavior. */
interface Intercept {
    Object call(String method, Object[] args, Callable<Object> proceed) throws Exception;

    static <T> T around(Class<T> api, T target, Intercept intercept) {
        return api.cast(
                Proxy.newProxyInstance(
                        api.getClassLoader(),
                        new Class<?>[] {api},
                        (proxy, method, args) ->
                                intercept.call(
                                        method.getName(),
                                        args,
                                        () -> {
                                            try {
                                                return method.invoke(target, args);
                                            } catch (InvocationTargetException e) {
                                                if (e.getCause() instanceof Error error) {
                                                    throw error;
                                                }
                                                throw (Exception) e.getCause();
                                            }
                                        })));
    }
}
