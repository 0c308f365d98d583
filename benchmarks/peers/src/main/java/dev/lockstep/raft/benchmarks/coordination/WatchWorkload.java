package dev.lockstep.raft.benchmarks.coordination;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Times one write after another, from its start until another client's listener is called. */
final class WatchWorkload implements Workload {
    private static final int TIMEOUT_SECONDS = 30;

    private final BlockingQueue<Long> notifications = new LinkedBlockingQueue<>();
    private final Adapter.Client writer;
    private final String key;
    private long writes;

    WatchWorkload(Adapter.Client writer, Adapter.Client watcher, String key) throws Exception {
        this.key = key;
        this.writer = writer;
        watcher.watch(key, () -> notifications.add(System.nanoTime()));
    }

    @Override
    public void run(Window window) throws Exception {
        while (window.isOpen()) {
            String value = Long.toString(++writes);
            long startNanos = System.nanoTime();
            writer.put(key, value);
            Long notifiedNanos = notifications.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (notifiedNanos == null) {
                throw new IllegalStateException("no notification of write " + value);
            }
            if (notifiedNanos - startNanos < 0 || !notifications.isEmpty()) {
                throw new IllegalStateException("an extra notification at write " + value);
            }
            window.record(startNanos, notifiedNanos);
        }
    }
}
