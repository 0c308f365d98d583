package check;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Clients that each change a counter of their own and read it back. Each knows the only correct
 * response, so a lost or repeated write and a stale read show at once.
 */
final class Load {
    private static final long TICK_MILLIS = 5;

    /** A client's usual pause, which leaves CPU time for the instance that is starting. */
    private static final int PAUSE_TICKS = 25;

    private final LoadBalancer balancer;
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(5);
    private final List<Client> clients = new ArrayList<>();
    private volatile boolean pauses = true;
    private volatile Throwable failure;

    Load(LoadBalancer balancer) {
        this.balancer = balancer;
    }

    /** Starts a client whose action changes the counter at that path by {@code step}. */
    void addClient(String path, String action, long step) {
        Client client = new Client(path, action, step);
        clients.add(client);
        threads.scheduleWithFixedDelay(client, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Lets every client make this many further writes without pausing. */
    void write(int count) throws Exception {
        pauses = false;
        awaitWrites(count);
        pauses = true;
    }

    /** Waits until every client has made this many further writes. */
    void awaitWrites(int count) throws Exception {
        List<Long> before = clients.stream().map(client -> client.writes).toList();
        for (int i = 0; i < clients.size(); i++) {
            Client client = clients.get(i);
            long target = before.get(i) + count;
            Await.until(
                    client.path + " has " + target + " writes",
                    () -> {
                        throwIfFailed();
                        return client.writes >= target;
                    });
        }
    }

    /** Stops the clients, and checks that every instance has every acknowledged write. */
    void stopAndVerify(List<Instance> instances) throws Exception {
        threads.shutdown();
        Await.until("the clients have stopped", threads::isTerminated);
        throwIfFailed();
        for (Client client : clients) {
            for (Instance instance : instances) {
                client.expect(instance.call("GET", client.path));
            }
            System.out.printf(
                    "%s: %d writes and reads, the slowest pair in %d ms%n",
                    client.path, client.writes, TimeUnit.NANOSECONDS.toMillis(client.slowestNanos));
        }
    }

    private void throwIfFailed() {
        if (failure != null) {
            throw new AssertionError("a request failed", failure);
        }
    }

    private final class Client implements Runnable {
        private final String path;
        private final String action;
        private final long step;
        private long ticks;
        private volatile long writes;
        private volatile long slowestNanos;

        Client(String path, String action, long step) {
            this.path = path;
            this.action = action;
            this.step = step;
        }

        @Override
        public void run() {
            if (failure != null || (pauses && ticks++ % PAUSE_TICKS != 0)) {
                return;
            }
            try {
                long start = System.nanoTime();
                String response = balancer.call("POST", path + "/" + action);
                writes++;
                expect(response);
                expect(balancer.call("GET", path));
                slowestNanos = Math.max(slowestNanos, System.nanoTime() - start);
            } catch (Exception | AssertionError e) {
                failure = e;
            }
        }

        void expect(String response) {
            if (Long.parseLong(response) != writes * step) {
                throw new AssertionError(path + " is " + response + " instead of " + writes * step);
            }
        }
    }
}
