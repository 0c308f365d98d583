package dev.lockstep.raft.testkit.cluster;

import dev.lockstep.raft.concurrent.Abandonable;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.Subscription;
import dev.lockstep.raft.runtime.request.CallResources;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Proxies a simulated host's API. Each call has exclusive use of the simulation, and waiting for a
 * returned future advances virtual time.
 */
final class SimulatedCalls implements InvocationHandler {
    private final Object target;
    private final NodeId node;
    private final TestThread thread;

    /** How often the node had stopped when the handle was made. */
    private final int stops;

    private SimulatedCalls(Object target, NodeId node, TestThread thread) {
        this.target = target;
        this.node = node;
        this.thread = thread;
        stops = thread.stopsOf(node);
    }

    static <T> T of(Class<T> api, T handle, NodeId node, TestThread thread) {
        return api.cast(new SimulatedCalls(handle, node, thread).proxy(api));
    }

    private Object proxy(Class<?> api) {
        Class<?>[] types =
                target instanceof CallResources
                        ? new Class<?>[] {api, CallResources.class}
                        : new Class<?>[] {api};
        return Proxy.newProxyInstance(api.getClassLoader(), types, this);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] args)
            throws Throwable {
        if (method.getDeclaringClass() == Object.class) {
            return args == null ? method.invoke(target) : hasTarget(args[0]); // equals
        }
        if (proxy instanceof GroupClient && method.getName().equals("subscribe")) {
            return subscribe(proxy, Objects.requireNonNull(args));
        }
        if (isInherited(method)) {
            // On the target, a view such as a TypedClient would bypass this proxy.
            return InvocationHandler.invokeDefault(proxy, method, args);
        }
        if (method.getName().equals("id") || method.getName().equals("status")) {
            // These only read, and must explain a failure while another thread holds the cluster.
            return method.invoke(target, args);
        }
        thread.enter();
        try {
            if (method.getDeclaringClass() == CallResources.class
                    && method.getName().equals("execute")) {
                execute((Runnable) Objects.requireNonNull(Objects.requireNonNull(args)[0]));
                return null;
            }
            Object answer = method.invoke(target, args);
            if (answer instanceof CompletableFuture<?> page
                    && method.getName().equals("nextEvents")) {
                return cancellable(page, thread.waitable(node, false, page, value -> value));
            }
            if (!(answer instanceof CompletableFuture<?> future)) {
                return answer;
            }
            if (hasStopped()) {
                future.completeExceptionally(
                        new NotDone(
                                NotDone.Reason.CLOSED, node + " has stopped; nothing was done"));
            }
            CompletableFuture<?> result =
                    thread.waitable(
                            node,
                            !method.getName().startsWith("read")
                                    && !(target instanceof Subscription),
                            future,
                            this::watched);
            if (method.getName().startsWith("propose")) {
                Abandonable.link(future, result);
            }
            return method.getName().equals("setVoters") ? cancellable(future, result) : result;
        } catch (InvocationTargetException e) {
            throw e.getCause() == null ? e : e.getCause();
        } finally {
            thread.leave();
        }
    }

    /** The loops of a simulated node drop their tasks once it has stopped. */
    private boolean hasStopped() {
        return thread.stopsOf(node) != stops;
    }

    /** Runs a callback on the node, or when the node stops first. */
    private void execute(Runnable callback) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        var unused =
                thread.waitable(node, false, turn, value -> value)
                        .whenComplete((value, stopped) -> callback.run());
        Executor callbacks = hasStopped() ? Runnable::run : (Executor) target;
        callbacks.execute(() -> turn.complete(true));
    }

    /** Returns whether the other handle is of the same replica, and so equal as on a real host. */
    private boolean hasTarget(@Nullable Object other) {
        return other != null
                && Proxy.isProxyClass(other.getClass())
                && Proxy.getInvocationHandler(other) instanceof SimulatedCalls calls
                && calls.target.equals(target);
    }

    /** Runs the subscriber inside the simulation, unless the caller has chosen an executor. */
    private @Nullable Object subscribe(Object proxy, @Nullable Object[] args) throws Throwable {
        Method withExecutor =
                GroupClient.class.getMethod(
                        "subscribe", String.class, long.class, Executor.class, Consumer.class);
        Executor inline = Runnable::run;
        Object executor = args.length == withExecutor.getParameterCount() ? args[2] : inline;
        return watched(
                InvocationHandler.invokeDefault(
                        proxy, withExecutor, args[0], args[1], executor, args[args.length - 1]));
    }

    private CompletableFuture<?> cancellable(
            CompletableFuture<?> call, CompletableFuture<?> result) {
        CompletableFuture<?> unused =
                result.whenComplete(
                        (value, error) -> {
                            if (result.isCancelled()) {
                                thread.enter();
                                try {
                                    call.cancel(false);
                                } finally {
                                    thread.leave();
                                }
                            }
                        });
        return result;
    }

    private boolean isInherited(Method method) throws NoSuchMethodException {
        return method.isDefault()
                && target.getClass()
                        .getMethod(method.getName(), method.getParameterTypes())
                        .isDefault();
    }

    /** Also proxies API objects in results, such as sessions. */
    private @Nullable Object watched(@Nullable Object value) {
        if (value != null) {
            for (Class<?> api : value.getClass().getInterfaces()) {
                if (api.getPackage() == RaftGroup.class.getPackage()) {
                    return new SimulatedCalls(value, node, thread).proxy(api);
                }
            }
        }
        return value;
    }
}
