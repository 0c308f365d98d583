package dev.lockstep.examples.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.junit.jupiter.api.Test;

class HelpCommandTest {
    @Test
    void helpListsTheSubcommands() throws IOException {
        try (TestServer server = new TestServer();
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream()
                    .write("CONFIG HELP\nCLIENT HELP\nCOMMAND HELP\nQUIT\n".getBytes(UTF_8));
            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
                    .startsWith("*2\r\n+CONFIG GET\r\n+CONFIG SET\r\n")
                    .contains("+CLIENT SETNAME", "+COMMAND COUNT");
        }
    }
}
