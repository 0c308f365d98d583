package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.history.Response;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.GroupClient;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;

/** Answers a node's {@link RocksClient}s, with a thread for each connection. */
final class RequestServer {
    private final Function<String, GroupClient> groupOfKey;
    private final ToLongBiFunction<Control, List<String>> control;

    RequestServer(
            Function<String, GroupClient> groupOfKey,
            ToLongBiFunction<Control, List<String>> control) {
        this.groupOfKey = groupOfKey;
        this.control = control;
    }

    static Payload encode(Request request) {
        return Payload.of(JsonLines.GSON.toJson(request));
    }

    /** Serves until standard input ends. */
    void serve(String host, String port) throws IOException {
        try (var socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host, Integer.parseInt(port)));
            startDaemon(() -> acceptAll(socket));
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private void acceptAll(ServerSocket listener) {
        try {
            while (true) {
                Socket socket = listener.accept();
                startDaemon(() -> answerAll(socket));
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private void answerAll(Socket socket) {
        try (socket) {
            JsonLines connection = new JsonLines(socket);
            while (true) {
                connection.send(respond(connection.receive(Request.class)));
            }
        } catch (IOException e) {
            // The client has closed the connection.
        }
    }

    private Response respond(Request request) {
        try {
            if (request.workload().equals(Control.WORKLOAD)) {
                Control name = Control.valueOf(request.function());
                return Response.ok(Long.toString(control.applyAsLong(name, request.arguments())));
            }
            GroupClient group = groupOfKey.apply(request.key());
            Payload payload = encode(request);
            return Response.ok(
                    (request.isRead() ? group.read(payload) : group.propose(payload))
                            .join()
                            .asString());
        } catch (NotDone e) {
            return Response.failed(e.toString());
        } catch (CompletionException e) {
            String error = String.valueOf(e.getCause());
            return e.getCause() instanceof NotDone
                    ? Response.failed(error)
                    : Response.unknown(error);
        }
    }

    private static void startDaemon(Runnable task) {
        Thread thread = new Thread(task, "clients");
        thread.setDaemon(true);
        thread.start();
    }
}
