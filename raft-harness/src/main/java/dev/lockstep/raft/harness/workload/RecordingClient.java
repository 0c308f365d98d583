package dev.lockstep.raft.harness.workload;

import dev.lockstep.raft.harness.history.Call;
import dev.lockstep.raft.harness.history.HistoryWriter;
import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends requests to one node, reconnects after errors, and records every call. Not thread-safe. */
final class RecordingClient implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RecordingClient.class);

    private final int id;
    private final String node;
    private final Client.Factory factory;
    private final Duration timeout;
    private final HistoryWriter history;
    private final long originNanos;
    private @Nullable Client connection;

    RecordingClient(
            int id,
            String node,
            Client.Factory factory,
            Duration timeout,
            HistoryWriter history,
            long originNanos) {
        this.id = id;
        this.node = node;
        this.factory = factory;
        this.timeout = timeout;
        this.history = history;
        this.originNanos = originNanos;
    }

    Response call(Request request, boolean finalRead) throws IOException {
        long start = System.nanoTime() - originNanos;
        Response response = Response.unknown("the client threw an exception");
        try {
            response = send(request);
        } finally {
            history.write(
                    new Call(
                            id,
                            node,
                            request,
                            response,
                            start,
                            System.nanoTime() - originNanos,
                            finalRead));
        }
        if (!response.isOk()) {
            // A late response must not be taken for the response to the next request.
            close();
        }
        return response;
    }

    private Response send(Request request) {
        if (connection == null) {
            try {
                connection = factory.connect(node, timeout);
            } catch (IOException e) {
                return Response.failed("not sent: " + e.getMessage());
            }
        }
        try {
            return connection.invoke(request);
        } catch (IOException e) {
            return Response.unknown("no response: " + e.getMessage());
        }
    }

    @Override
    public void close() {
        Client open = connection;
        connection = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                LOG.debug("The connection to {} was already broken", node, e);
            }
        }
    }
}
