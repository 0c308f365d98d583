package com.example.crash;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.storage.FileStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * The process that {@link Kills} ends: one host that proposes the commands 1, 2, 3 and so on, while
 * it takes snapshots and compacts its log. It prints the number of commands that it has recovered,
 * and then the number of each acknowledged command.
 */
public abstract class Writer {
    private static final int IN_FLIGHT = 16;
    private static final int COMMANDS_AFTER_SIGTERM = 200;

    private volatile boolean terminated;

    protected abstract StateMachine machine(Path directory) throws Exception;

    protected Storage storage(Path directory) {
        return FileStorage.in(directory).withSegmentBytes(64 << 10);
    }

    /** Returns the command with this number. By default, it adds the number to a sum. */
    protected Payload command(long number) {
        return Payload.of(number);
    }

    /** Returns n if the state has the commands 1 to n once each, and otherwise throws. */
    protected long applied(RaftGroup group) {
        long sum = group.read(Payload.EMPTY).join().asLong();
        long n = (long) Math.sqrt(2.0 * sum);
        if (sum != n * (n + 1) / 2) {
            throw new AssertionError(sum + " is not the sum of 1 to any n");
        }
        return n;
    }

    /** Starts a single host that keeps no log before its snapshot. */
    public static RaftHost start(String cluster, Storage storage) throws IOException {
        var options = RaftOptions.defaults().with().keptLogBytes(0);
        return RaftHost.builder()
                .cluster(cluster)
                .node("n1")
                .peers("n1=unused:1")
                .options(options.proposalTimeout(Duration.ofMinutes(1)).build())
                .storage(storage)
                .transport(new NoNetwork())
                .start();
    }

    /** Takes the name of a subclass and a directory. */
    public static void main(String[] args) {
        var unused =
                ProcessHandle.current()
                        .parent()
                        .orElseThrow()
                        .onExit()
                        .thenRun(() -> Runtime.getRuntime().halt(1));
        try {
            var type = Class.forName(args[0]).asSubclass(Writer.class);
            Writer writer = type.getConstructor().newInstance();
            writer.run(Path.of(args[1]));
        } catch (Exception | AssertionError e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private void run(Path directory) throws Exception {
        var closed = new CompletableFuture<Boolean>();
        Runnable drain =
                () -> {
                    terminated = true;
                    closed.join();
                };
        Runtime.getRuntime().addShutdownHook(new Thread(drain));
        StateMachine machine = machine(directory);
        try (RaftHost host = start("shop", storage(directory.resolve("raft")))) {
            write(host.open("sample", machine));
        }
        if (machine instanceof AutoCloseable store) {
            store.close();
        }
        System.out.println("closed");
        closed.complete(true);
    }

    private void write(RaftGroup group) {
        group.awaitReady().join();
        long acknowledged = applied(group);
        System.out.println("recovered " + acknowledged);
        Queue<CompletableFuture<Payload>> inFlight = new ArrayDeque<>();
        CompletableFuture<Long> snapshot = CompletableFuture.completedFuture(0L);
        for (int left = COMMANDS_AFTER_SIGTERM; left > 0; left -= terminated ? 1 : 0) {
            while (inFlight.size() < IN_FLIGHT) {
                inFlight.add(group.propose(command(acknowledged + inFlight.size() + 1)));
            }
            inFlight.remove().join();
            acknowledged++;
            System.out.println("acknowledged " + acknowledged);
            if (snapshot.isDone()) {
                snapshot.join();
                snapshot = group.snapshot();
            }
        }
    }
}
