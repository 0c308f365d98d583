package dev.lockstep.raft.client;

import dev.lockstep.raft.transport.netty.platform.NetworkThreads;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the application's source of tokens, on a thread of its own because it may block. */
final class TokenPoller implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftClient.class);

    /** A tenth of the default timeout of calls and leases. */
    private static final long POLL_MILLIS = 1000;

    private final Thread thread = NetworkThreads.daemon(this::run, "lockstep-client-token");
    private final Supplier<String> source;
    private final Consumer<String> renewal;
    private String latest;
    private boolean failing;
    private volatile boolean closed;

    TokenPoller(Supplier<String> source, String first, Consumer<String> renewal) {
        this.source = source;
        this.latest = first;
        this.renewal = renewal;
    }

    void start() {
        thread.start();
    }

    private void run() {
        while (!closed) {
            try {
                Thread.sleep(POLL_MILLIS);
                poll();
            } catch (InterruptedException e) {
                // Only close() ends the loop: the source may have set the interrupt flag too.
            }
        }
    }

    void poll() {
        try {
            String token = RaftClient.checkToken(source.get());
            if (!token.equals(latest)) {
                latest = token;
                renewal.accept(token);
            }
            failing = false;
        } catch (Exception e) { // other JVM languages throw checked exceptions from a Supplier
            if (!failing && !closed) {
                LOG.warn("Cannot renew the client's token; it keeps the last one and retries", e);
            }
            failing = true;
        }
    }

    @Override
    public void close() {
        closed = true;
        thread.interrupt();
    }
}
