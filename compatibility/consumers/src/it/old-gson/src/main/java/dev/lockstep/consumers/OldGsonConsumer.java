package dev.lockstep.consumers;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;

/** Checks that only the admin endpoint needs a newer Gson, and that it names the version. */
final class OldGsonConsumer {
    private OldGsonConsumer() {}

    public static void main(String[] args) throws Exception {
        Environment.verify(args[0]);
        try {
            host().extension(AdminServer.builder().build()).start().close();
            throw new AssertionError("the admin endpoint started");
        } catch (IOException e) {
            assert e.getMessage().contains("Gson 2.11 or later") : e;
        }
        host().start().close(); // the failed start has released the directory
    }

    private static RaftHost.Builder host() throws IOException {
        return RaftHost.builder()
                .cluster("consumer")
                .node("n1")
                .peers(ThreeNodes.freePeers())
                .storage(FileStorage.in(Path.of("target", "data")))
                .transport(NettyTransport.plaintext());
    }
}
