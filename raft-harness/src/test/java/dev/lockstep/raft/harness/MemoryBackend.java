package dev.lockstep.raft.harness;

import dev.lockstep.raft.harness.cluster.Application;
import dev.lockstep.raft.harness.cluster.Backend;
import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.cluster.NodeConfig;
import dev.lockstep.raft.harness.cluster.Version;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.Client;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Nodes that share one map of counters. Tests change the fields to make them misbehave. */
final class MemoryBackend implements Backend, Application, Client {
    final Map<String, Long> counters = new ConcurrentHashMap<>();
    List<String> exits = List.of();
    Function<String, String> digest = node -> "same";
    boolean ready = true;
    boolean closed;

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public Cluster create(Application application, List<String> nodes, Path directory) {
        InvocationHandler handler =
                (cluster, method, args) ->
                        switch (method.getName()) {
                            case "application" -> application;
                            case "nodes" -> nodes;
                            case "clientAddress" ->
                                    InetSocketAddress.createUnresolved((String) args[0], 0);
                            case "isRunning" -> true;
                            case "unexpectedExits" -> exits;
                            case "unsupported" -> Optional.of("not in memory");
                            case "kill" -> throw new IOException("cannot kill");
                            case "close" -> {
                                closed = true;
                                yield null;
                            }
                            default ->
                                    method.isDefault()
                                            ? InvocationHandler.invokeDefault(cluster, method, args)
                                            : null;
                        };
        return (Cluster)
                Proxy.newProxyInstance(
                        Cluster.class.getClassLoader(), new Class<?>[] {Cluster.class}, handler);
    }

    @Override
    public Response invoke(Request request) {
        long amount = request.isRead() ? 0 : Long.parseLong(request.arguments().get(0));
        return Response.ok(counters.merge(request.key(), amount, Long::sum).toString());
    }

    @Override
    public List<String> arguments(NodeConfig node) {
        return List.of();
    }

    @Override
    public List<String> launcher(Version version) {
        return List.of();
    }

    @Override
    public boolean isReady(InetSocketAddress node) {
        return ready;
    }

    @Override
    public OptionalLong leaderTerm(InetSocketAddress node) {
        return node.getHostString().equals("n1") ? OptionalLong.of(1) : OptionalLong.empty();
    }

    @Override
    public Optional<String> stateDigest(InetSocketAddress node) {
        return Optional.ofNullable(digest.apply(node.getHostString()));
    }
}
