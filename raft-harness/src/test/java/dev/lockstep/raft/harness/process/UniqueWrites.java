package dev.lockstep.raft.harness.process;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.harness.client.NodeClient;
import dev.lockstep.raft.harness.client.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A load that never overwrites a key, so that any lost write shows. Each key is its own value. */
final class UniqueWrites implements AutoCloseable {
    private static final long PAUSE_MILLIS = 75;
    private static final long BACKOFF_MILLIS = 200;
    private static final int PROGRESS = 10;

    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final CountDownLatch stop = new CountDownLatch(1);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> writers = new ArrayList<>();

    /** Starts a writer for each client, and closes the client when it stops. */
    UniqueWrites(List<NodeClient> clients) {
        for (NodeClient client : clients) {
            writers.add(threads.submit(() -> write(client)));
        }
    }

    private Void write(NodeClient client) throws InterruptedException {
        try (client) {
            for (long i = 0; !stop.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS); i++) {
                String key = client.node() + ":" + i;
                if (client.run(jedis -> jedis.set(key, key)) instanceof Outcome.Done) {
                    acknowledged.add(key);
                } else if (stop.await(BACKOFF_MILLIS, TimeUnit.MILLISECONDS)) {
                    break;
                }
            }
        }
        return null;
    }

    List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /** Waits until the node has acknowledged further writes. */
    void awaitProgress(String node) throws InterruptedException {
        long goal = count(node) + PROGRESS;
        Await.until(() -> node + " acknowledges no writes", () -> count(node) >= goal);
    }

    private long count(String node) {
        return acknowledged.stream().filter(key -> key.startsWith(node + ":")).count();
    }

    /** Returns those of the keys that are absent or have a wrong value. */
    static List<String> missing(NodeClient client, List<String> keys) throws InterruptedException {
        List<String> missing = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += 500) {
            String[] batch =
                    keys.subList(from, Math.min(from + 500, keys.size())).toArray(String[]::new);
            List<String> values = client.read(jedis -> jedis.mget(batch));
            for (int i = 0; i < batch.length; i++) {
                if (!batch[i].equals(values.get(i))) {
                    missing.add(batch[i]);
                }
            }
        }
        return missing;
    }

    /** Stops the writers, and throws the failure of any that crashed. */
    @Override
    public void close() throws ExecutionException {
        stop.countDown();
        threads.shutdown();
        try {
            for (Future<?> writer : writers) {
                writer.get();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
