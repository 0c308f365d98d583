package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.harness.workload.Client;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/** Sends requests to one {@link RequestServer}. */
final class RocksClient implements Client {
    private static final Duration CONTROL_TIMEOUT = Duration.ofSeconds(3);

    private final JsonLines connection;

    RocksClient(InetSocketAddress node, Duration timeout) throws IOException {
        int millis = Math.toIntExact(timeout.toMillis());
        Socket socket = new Socket();
        try {
            socket.setSoTimeout(millis);
            socket.connect(node, millis);
            connection = new JsonLines(socket);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Sends a control request with {@link #call}. */
    static long control(InetSocketAddress node, Control control, String... arguments)
            throws IOException {
        return Long.parseLong(call(node, control.request(arguments)));
    }

    /** Sends one request on a new connection, and throws unless it succeeds. */
    static String call(InetSocketAddress node, Request request) throws IOException {
        try (RocksClient client = new RocksClient(node, CONTROL_TIMEOUT)) {
            Response response = client.invoke(request);
            if (!response.isOk()) {
                throw new IOException(request.function() + ": " + response);
            }
            return response.value();
        }
    }

    @Override
    public Response invoke(Request request) throws IOException {
        connection.send(request);
        return connection.receive(Response.class);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
