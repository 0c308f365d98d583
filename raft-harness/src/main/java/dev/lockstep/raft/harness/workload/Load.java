package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.Await;
import dev.lockstep.raft.harness.process.ServerNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Runs clients against all nodes, each on its own thread. */
public final class Load implements AutoCloseable {
    private final WriteHistory writes = new WriteHistory();
    private final CounterHistory counter = new CounterHistory();
    private final List<LoadClient> clients = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();

    private Load(List<ServerNode> nodes, int clientsPerNode) {
        for (ServerNode node : nodes) {
            for (int i = 0; i < clientsPerNode; i++) {
                String name = node + "-" + i;
                LoadClient client = new LoadClient(name, node.client(), writes, counter);
                Thread thread = new Thread(client, name);
                thread.setDaemon(true);
                clients.add(client);
                threads.add(thread);
            }
        }
    }

    public static Load start(List<ServerNode> nodes, int clientsPerNode) {
        Load load = new Load(nodes, clientsPerNode);
        load.threads.forEach(Thread::start);
        return load;
    }

    public WriteHistory writes() {
        return writes;
    }

    public CounterHistory counter() {
        return counter;
    }

    /**
     * Waits until, on each given node, some client has had {@code more} further writes
     * acknowledged.
     */
    public void awaitProgress(List<ServerNode> through, long more) throws InterruptedException {
        Map<LoadClient, Long> goals = new HashMap<>();
        clients.forEach(client -> goals.put(client, client.acknowledged() + more));
        for (ServerNode node : through) {
            Await.until(
                    () -> "too few writes were acknowledged through " + node,
                    () -> {
                        throwFailure();
                        return goals.entrySet().stream()
                                .filter(goal -> goal.getKey().node().equals(node.name()))
                                .anyMatch(goal -> goal.getKey().acknowledged() >= goal.getValue());
                    });
        }
    }

    /**
     * Stops all clients and waits for their in-flight commands.
     *
     * @throws AssertionError if a client observed a violation
     */
    public void stop() throws InterruptedException {
        clients.forEach(LoadClient::stop);
        for (Thread thread : threads) {
            Await.until(() -> thread + " did not stop", () -> !thread.isAlive());
        }
        throwFailure();
    }

    private void throwFailure() {
        for (LoadClient client : clients) {
            @Nullable Throwable failure = client.failure();
            if (failure != null) {
                throw new AssertionError(
                        "a client of " + client.node() + ": " + failure.getMessage(), failure);
            }
        }
    }

    /** Disconnects all clients without waiting. */
    @Override
    public void close() {
        clients.forEach(LoadClient::close);
    }
}
