package dev.lockstep.examples.counter;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;

/** A replicated counter. Start it three times, with n1, n2 and n3 as the argument. */
final class Counter implements StateMachine {
    private long value;

    @Override
    public Payload apply(Command command) { // deterministic, in log order, on every replica
        // An exception here would stop every replica, so invalid input adds nothing.
        value += command.payload().size() == Long.BYTES ? command.payload().asLong() : 0;
        return Payload.of(value);
    }

    @Override
    public Payload query(Payload query) {
        return Payload.of(value);
    }

    @Override
    public SnapshotSource snapshot() { // captures the state; another thread writes it later
        long frozen = value;
        return out -> out.writeLong(frozen);
    }

    @Override
    public void restore(DataInputStream in) throws IOException {
        value = in.readLong();
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        try (RaftHost host =
                RaftHost.builder()
                        .cluster("demo")
                        .node(args[0])
                        .peers("n1=127.0.0.1:7001", "n2=127.0.0.1:7002", "n3=127.0.0.1:7003")
                        .storage(FileStorage.in(Path.of("data", args[0])))
                        .transport(NettyTransport.plaintext())
                        .start()) {
            var counter = host.open("counter", new Counter());
            counter.awaitLeader().join(); // the first start needs all three nodes
            String after = counter.propose(Payload.of(1)).handle(Counter::describe).join();
            System.out.println(args[0] + " counted to " + after); // durable on a majority
            while (true) { // a read is linearizable on any node: it sees every acknowledged write
                String seen = counter.read(Payload.EMPTY).handle(Counter::describe).join();
                System.out.println(args[0] + " sees " + seen);
                Thread.sleep(1000);
            }
        }
    }

    static String describe(Payload count, Throwable failure) { // calls fail without a majority
        return failure == null ? "" + count.asLong() : "an unknown count: " + failure.getMessage();
    }
}
