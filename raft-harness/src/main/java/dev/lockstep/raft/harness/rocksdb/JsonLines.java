package dev.lockstep.raft.harness.rocksdb;

import com.google.gson.Gson;
import com.google.gson.JsonParseException;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A connection that carries one JSON value per line. */
final class JsonLines implements Closeable {
    static final Gson GSON = new Gson();

    private final Socket socket;
    private final BufferedReader in;

    JsonLines(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        in =
                new BufferedReader(
                        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    }

    void send(Object value) throws IOException {
        socket.getOutputStream()
                .write((GSON.toJson(value) + "\n").getBytes(StandardCharsets.UTF_8));
    }

    <T> T receive(Class<T> type) throws IOException {
        String line = in.readLine();
        if (line == null) {
            throw new EOFException("the connection was closed");
        }
        try {
            return GSON.fromJson(line, type);
        } catch (JsonParseException e) {
            throw new IOException("received an incomplete line", e);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
