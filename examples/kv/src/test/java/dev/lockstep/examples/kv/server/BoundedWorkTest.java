package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BoundedWorkTest {
    @Test
    void scanCapsAHugeCount() throws IOException {
        try (TestServer server = new TestServer();
                RespClient client = server.connect()) {
            List<String> mset = new ArrayList<>(List.of("MSET"));
            for (int i = 0; i < 10_500; i++) {
                mset.addAll(List.of("k" + i, "v"));
            }
            client.call(mset.toArray(String[]::new));
            List<Reply> first = items(client.call("SCAN", "0", "COUNT", "1000000000"));
            assertThat(items(first.get(1))).hasSize(10_000);
            String cursor = ((Reply.Bulk) first.get(0)).bytes().asString();
            List<Reply> second = items(client.call("SCAN", cursor, "COUNT", "1000000000"));
            assertThat(items(second.get(1))).hasSize(500);
            assertThat(second.get(0)).isEqualTo(Reply.bulk("0"));
        }
    }

    @Test
    void pipelinedKeysCommandsDoNotShareALogEntry() throws IOException {
        try (TestServer server = new TestServer();
                RespClient client = server.connect()) {
            client.sendRaw("SET k v\r\nKEYS *\r\n".repeat(5));
            client.flush();
            for (int i = 0; i < 5; i++) {
                assertThat(client.receive()).isEqualTo(Reply.ok());
                assertThat(items(client.receive())).containsExactly(Reply.bulk("k"));
            }
            assertThat(server.group.log()).hasSizeGreaterThanOrEqualTo(5);
        }
    }

    private static List<Reply> items(Reply reply) {
        return List.copyOf(((Reply.Array) reply).all());
    }
}
