package dev.lockstep.raft.harness.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import dev.lockstep.raft.harness.client.StateDigest;
import dev.lockstep.raft.harness.cluster.Cluster;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.kv.KvClient;
import dev.lockstep.raft.harness.workload.CheckResult;
import dev.lockstep.raft.harness.workload.Client;
import dev.lockstep.raft.harness.workload.Clients;
import dev.lockstep.raft.harness.workload.HistoryCheck;
import dev.lockstep.raft.harness.workload.Workloads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Runs the harness's workloads during a scripted test, and its checker afterwards. */
public final class RecordedLoad implements AutoCloseable {
    static final int OPERATIONS_PER_SECOND = 1500;

    private final Map<String, Long> writesByNode = new ConcurrentHashMap<>();
    private final Map<String, Outcome<String>> scriptedWrites = new HashMap<>();
    private final Path history;
    private final Clients clients;

    RecordedLoad(Cluster cluster, Path history, int operationsPerSecond) throws IOException {
        this.history = history;
        Client.Factory factory =
                (node, timeout) ->
                        counting(node, new KvClient(cluster.clientAddress(node), timeout));
        clients =
                Clients.start(
                        Workloads.all(),
                        cluster.nodes(),
                        factory,
                        operationsPerSecond,
                        1,
                        history,
                        System.nanoTime());
    }

    private Client counting(String node, Client client) {
        return new Client() {
            @Override
            public Response invoke(Request request) throws IOException {
                Response response = client.invoke(request);
                if (response.isOk() && !request.isRead()) {
                    writesByNode.merge(node, 1L, Long::sum);
                }
                return response;
            }

            @Override
            public void close() throws IOException {
                client.close();
            }
        };
    }

    public long acknowledgedWrites() {
        return clients.acknowledgedWrites();
    }

    /** Waits until each given node has acknowledged {@code more} further writes. */
    public void awaitProgress(List<ScriptedNode> through, long more) throws InterruptedException {
        Map<String, Long> before = new HashMap<>(writesByNode);
        try {
            for (ScriptedNode node : through) {
                long goal = before.getOrDefault(node.name(), 0L) + more;
                Await.until(
                        () -> "too few writes were acknowledged through " + node,
                        () -> writesByNode.getOrDefault(node.name(), 0L) >= goal);
            }
        } catch (AssertionError e) {
            stop(); // throws the cause if a client has crashed
            throw e;
        }
    }

    /** Writes a new key, whose value must match the outcome when it is read back. */
    Outcome<String> write(ScriptedNode node, String key) {
        try (NodeClient client = node.client()) {
            Outcome<String> outcome = client.run(jedis -> jedis.set(key, key));
            scriptedWrites.put(key, outcome);
            return outcome;
        }
    }

    /** Stops the clients and waits for their calls in flight. */
    public void stop() throws InterruptedException {
        clients.finish(List.of(), Await.DEFAULT_TIMEOUT);
    }

    /**
     * Stops the clients, reads every key through each node, and returns the nodes' common state.
     */
    public StateDigest readBack(List<ScriptedNode> nodes) throws InterruptedException {
        clients.finish(nodes.stream().map(ScriptedNode::name).toList(), Await.DEFAULT_TIMEOUT);
        for (ScriptedNode node : nodes) {
            checkScriptedWrites(node);
        }
        return ScriptedCluster.awaitEqual(nodes);
    }

    /** As {@link #readBack}, and then requires the whole history to be linearizable. */
    public StateDigest check(List<ScriptedNode> nodes) throws IOException, InterruptedException {
        StateDigest state = readBack(nodes);
        clients.close();
        assertThat(HistoryCheck.check(history, Workloads.all())).allMatch(CheckResult::passed);
        return state;
    }

    private void checkScriptedWrites(ScriptedNode node) throws InterruptedException {
        try (NodeClient client = node.client()) {
            for (var write : scriptedWrites.entrySet()) {
                Optional<String> value =
                        client.read(jedis -> Optional.ofNullable(jedis.get(write.getKey())));
                value.ifPresent(text -> assertThat(text).isEqualTo(write.getKey()));
                assertThat(write.getValue())
                        .as("the write of '%s', which reads %s on %s", write.getKey(), value, node)
                        .isNotInstanceOf(
                                value.isPresent() ? Outcome.NotDone.class : Outcome.Done.class);
            }
        }
    }

    @Override
    public void close() throws IOException {
        clients.close();
    }
}
