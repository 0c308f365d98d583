import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.FencedLock;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;

void main() throws IOException {
    var node =
            RaftHost.builder()
                    .cluster("shop")
                    .node("n1")
                    .peers("n1=127.0.0.1:7011")
                    .storage(FileStorage.in(Path.of("data", "shop")))
                    .transport(NettyTransport.plaintext());
    try (RaftHost host = node.start();
            Coordination coordination = Coordination.open(host)) {
        FencedLock lock = coordination.lock("restock");
        lock.lock();
        try {
            IO.println("restocking with token " + lock.token());
        } finally {
            lock.unlock();
        }
    }
}
