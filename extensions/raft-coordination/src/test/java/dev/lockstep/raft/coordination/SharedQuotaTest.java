package dev.lockstep.raft.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.client.Authorizer;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.ResourceUse;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Remote clients whose token is both their name and their prefix. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SharedQuotaTest {
    private static final Payload VALUE = Payload.wrap(new byte[128 << 10]);

    @TempDir Path directory;
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void clientThatFillsItsShareStopsNoOther() throws IOException {
        RaftHost host =
                keep(
                        RaftHost.builder()
                                .cluster("test")
                                .node("n1")
                                .peers("n1=h:1")
                                .memoryBytes(32 << 20)
                                .storage(FileStorage.in(directory).withSegmentBytes(4 << 20))
                                .transport(new RestoredGroupTest.NoNetwork())
                                .start());
        keep(Coordination.open(host));
        Authorizer byToken =
                Authorizer.byPolicy((client, group) -> policyOf(client.token().orElseThrow()));
        ClientServer server =
                keep(ClientServer.builder().listen("127.0.0.1:0").authorizer(byToken).start(host));
        Coordination heavy = connect(server, "heavy");
        Coordination light = connect(server, "light");

        assertThatThrownBy(
                        () -> {
                            for (int i = 0; i < 100; i++) {
                                heavy.map("m").put("heavy/" + i, VALUE);
                            }
                        })
                .isInstanceOf(NotDone.class)
                .hasMessageContaining("client heavy holds");
        Payload withoutSession =
                MapFormat.commit("m", Transaction.of(new Write.Put("heavy/more", VALUE, 0)));
        assertThatThrownBy(() -> heavy.group().propose(withoutSession).join())
                .hasMessageContaining("client heavy holds");

        light.map("m").put("light/a", VALUE);
        assertThat(host.resources())
                .filteredOn(use -> use.name().equals("coordination/coordination/data"))
                .flatExtracting(ResourceUse::owners)
                .extracting(ResourceUse.Owner::name)
                .startsWith("client heavy", "client light");
    }

    private static CoordinationPolicy policyOf(String name) {
        return CoordinationPolicy.builder(name).writeKeys("m", name + "/").build();
    }

    private Coordination connect(ClientServer server, String token) {
        RaftClient client =
                keep(
                        RaftClient.builder()
                                .cluster("test")
                                .seeds(server.address())
                                .token(token)
                                .build());
        return keep(
                Coordination.builder()
                        .leaseTtl(Duration.ofHours(1))
                        .connect(client.group(Coordination.DEFAULT_GROUP)));
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.push(resource);
        return resource;
    }
}
