package check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Sends each request to the next instance in turn, and never retries. Thread-safe. */
final class LoadBalancer {
    private final List<Instance> ready = new ArrayList<>();
    private final List<Instance> inFlight = new ArrayList<>();
    private int requests;

    synchronized void add(Instance instance) {
        ready.add(instance);
    }

    /** Sends an instance no further requests, and waits for its responses. */
    synchronized void drain(Instance instance) throws InterruptedException {
        ready.remove(instance);
        while (inFlight.contains(instance)) {
            wait();
        }
    }

    String call(String method, String path) throws IOException, InterruptedException {
        Instance instance = acquire();
        try {
            return instance.call(method, path);
        } finally {
            release(instance);
        }
    }

    private synchronized Instance acquire() {
        Instance instance = ready.get(requests++ % ready.size());
        inFlight.add(instance);
        return instance;
    }

    private synchronized void release(Instance instance) {
        inFlight.remove(instance);
        notifyAll();
    }
}
