package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.WireWriter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Sends one pipeline on a new connection, and returns the replies with '|' for each line end. */
final class RawPipeline {
    private RawPipeline() {}

    /** Runs commands that are separated by semicolons. */
    static String run(int port, String script) throws IOException {
        return run(
                port,
                Arrays.stream(script.split(";", -1))
                        .map(command -> List.of(command.split(" ")))
                        .toList());
    }

    static String run(int port, List<List<String>> commands) throws IOException {
        WireWriter out = new WireWriter();
        for (List<String> words : commands) {
            new Reply.Array(words.stream().map(Reply::bulk).toList()).writeTo(out);
        }
        new Reply.Array(List.of(Reply.bulk("QUIT"))).writeTo(out);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(out.toPayload().toByteArray());
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1)
                    .replace("\r\n", "|")
                    .replaceFirst("\\+OK\\|$", "");
        }
    }
}
