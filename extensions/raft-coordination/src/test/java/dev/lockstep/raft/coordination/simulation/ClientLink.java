package dev.lockstep.raft.coordination.simulation;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.testkit.engine.SimulatedProcess;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Stands in for the remote client: relays calls to one node, and moves on after a failure. While
 * the link is cut its messages wait, so a request can arrive long after it has timed out.
 */
final class ClientLink {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long MAX_LATENCY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final CoordinationSimulation simulation;
    private final EventLoop loop;
    private final Deque<Runnable> inFlight = new ArrayDeque<>();
    SimulatedNode node;
    private boolean cut;
    private int losses;
    Predicate<Payload> refused = command -> false;

    /** Fails every call when its response arrives, as an expired token does. */
    boolean unauthorized;

    ClientLink(CoordinationSimulation simulation, SimulatedProcess process) {
        this.simulation = simulation;
        loop = process.loop("link");
        node = simulation.random().pick(simulation.nodes);
    }

    GroupClient group() {
        return proxy(
                GroupClient.class,
                (proxy, method, args) -> {
                    if (method.getReturnType() == CompletableFuture.class) {
                        return relay(node.process, node.group, method, args);
                    }
                    return method.isDefault() && !method.getName().equals("history")
                            ? InvocationHandler.invokeDefault(proxy, method, args)
                            : method.invoke(node.group, args);
                });
    }

    /** Returns a value that changes whenever a real client would have a new connection. */
    Object connection() {
        return List.of(node.process, losses);
    }

    void cut() {
        cut = true;
    }

    void heal() {
        if (cut && simulation.random().nextBoolean()) {
            inFlight.clear();
            losses++;
        }
        cut = false;
        deliver();
    }

    private RaftSession session(SimulatedProcess server, RaftSession session) {
        return proxy(
                RaftSession.class,
                (proxy, method, args) -> {
                    if (method.getReturnType() != CompletableFuture.class) {
                        return method.invoke(session, args);
                    }
                    if (args != null
                            && args[0] instanceof Payload command
                            && refused.test(command)) {
                        return CompletableFuture.failedFuture(
                                new NotDone(NotDone.Reason.REFUSED, "not allowed"));
                    }
                    return server.alive()
                            ? relay(server, session, method, args)
                            : CompletableFuture.failedFuture(
                                    new NotDone(
                                            NotDone.Reason.SESSION_EXPIRED, "its node was killed"));
                });
    }

    private CompletableFuture<Object> relay(
            SimulatedProcess server, Object target, Method method, Object[] args) {
        CompletableFuture<Object> result = new CompletableFuture<>();
        BiConsumer<Object, Throwable> finish =
                (value, error) ->
                        loop.execute(
                                () -> {
                                    if (error != null
                                            && !result.isDone()
                                            && server == node.process) {
                                        node =
                                                simulation.nodes.get(
                                                        (simulation.nodes.indexOf(node) + 1)
                                                                % simulation.nodes.size());
                                    }
                                    if (unauthorized) {
                                        result.completeExceptionally(
                                                new NotDone(NotDone.Reason.REFUSED, "not allowed"));
                                    } else if (error == null) {
                                        result.complete(
                                                value instanceof RaftSession opened
                                                        ? session(server, opened)
                                                        : value);
                                    } else {
                                        result.completeExceptionally(error);
                                    }
                                });
        if (!server.alive()) {
            send(
                    () ->
                            finish.accept(
                                    null,
                                    new NotDone(NotDone.Reason.NO_LEADER, "connection refused")));
        }
        send(
                () ->
                        server.run(
                                () -> {
                                    var unused =
                                            invoke(target, method, args)
                                                    .whenComplete(
                                                            (value, error) ->
                                                                    send(
                                                                            () ->
                                                                                    finish.accept(
                                                                                            value,
                                                                                            error)));
                                }));
        simulation.time.after(
                TIMEOUT_NANOS,
                "timeout",
                () -> {
                    if (!result.isDone()) {
                        finish.accept(
                                null,
                                method.getName().startsWith("propose")
                                        ? new OutcomeUnknown("no response")
                                        : new NotDone(NotDone.Reason.NO_LEADER, "no response"));
                    }
                });
        return result;
    }

    private void send(Runnable message) {
        inFlight.add(message);
        simulation.time.after(
                simulation.random().nextLong(MAX_LATENCY_NANOS), "link", this::deliver);
    }

    private void deliver() {
        for (int waiting = inFlight.size(); waiting > 0 && !cut; waiting--) {
            inFlight.remove().run();
        }
    }

    private static CompletableFuture<?> invoke(Object target, Method method, Object[] args) {
        try {
            return (CompletableFuture<?>) method.invoke(target, args);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(method + " threw instead of failing its future", e);
        }
    }

    private static <T> T proxy(Class<T> api, InvocationHandler handler) {
        return api.cast(
                Proxy.newProxyInstance(api.getClassLoader(), new Class<?>[] {api}, handler));
    }
}
