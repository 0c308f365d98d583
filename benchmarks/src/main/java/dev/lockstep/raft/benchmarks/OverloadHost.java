package dev.lockstep.raft.benchmarks;

import dev.lockstep.raft.benchmarks.process.RequestLoop;
import dev.lockstep.raft.client.ClientServer;
import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;

/**
 * A host process of {@link OverloadBenchmark}. It accepts these commands:
 *
 * <pre>
 * leads          waits for a leader; returns 1 if it is this host, otherwise 0
 * term           returns the group's term
 * remote         sends later proposals through a RaftClient; returns 1
 * sustain B S K  proposes B-byte commands for S seconds, with K KiB in flight
 * press B S R    proposes B-byte commands for S seconds, at R per second in an open loop
 * </pre>
 *
 * The last two return four counts: completed, refused, unknown outcome and offered.
 */
public final class OverloadHost {
    private static final int BATCH = 1_024;
    private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    private final LongAdder done = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder unknown = new LongAdder();
    private final RaftHost host;
    private final RaftGroup group;
    private GroupClient client;

    private OverloadHost(RaftHost host) {
        this.host = host;
        this.group = host.open("pressed", new NoOpStateMachine());
        this.client = group;
    }

    /** Arguments: node id, directory, and the addresses of all hosts. */
    public static void main(String[] arguments) throws Exception {
        RequestLoop.serveLines(() -> start(arguments));
    }

    private static RequestLoop.Handler<String> start(String[] arguments) throws IOException {
        String[] peers = List.of(arguments).subList(2, arguments.length).toArray(String[]::new);
        RaftHost host =
                RaftHost.builder()
                        .cluster("overload")
                        .node(arguments[0])
                        .peers(peers)
                        .storage(FileStorage.in(Path.of(arguments[1])))
                        .transport(NettyTransport.plaintext())
                        .start();
        OverloadHost overloaded = new OverloadHost(host);
        return line -> overloaded.run(line.split(" ", -1));
    }

    private String run(String[] command) throws IOException, InterruptedException {
        return switch (command[0]) {
            case "leads" -> {
                group.awaitLeader().join();
                yield group.status().role() == Role.LEADER ? "1" : "0";
            }
            case "term" -> Long.toString(group.status().term());
            case "remote" -> {
                String address = ClientServer.builder().listen("127.0.0.1:0").start(host).address();
                client =
                        RaftClient.builder()
                                .cluster("overload")
                                .seeds(address)
                                .build()
                                .group("pressed");
                yield "1";
            }
            case "sustain" ->
                    sustain(
                            payload(command[1]),
                            Integer.parseInt(command[2]),
                            Integer.parseInt(command[3]) * 1024 / Integer.parseInt(command[1]));
            case "press" ->
                    offerLoad(
                            payload(command[1]),
                            Integer.parseInt(command[2]),
                            Long.parseLong(command[3]));
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    private static Payload payload(String bytes) {
        return Payload.wrap(new byte[Integer.parseInt(bytes)]);
    }

    private String sustain(Payload command, int seconds, int inFlight) throws InterruptedException {
        begin();
        Semaphore free = new Semaphore(inFlight);
        long offered = 0;
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        while (System.nanoTime() < end) {
            free.acquire();
            offered++;
            propose(command, free);
        }
        String result = result(offered);
        free.acquire(inFlight);
        return result;
    }

    /** Proposes at a fixed rate and catches up after a delay, as independent clients would. */
    private String offerLoad(Payload command, int seconds, long perSecond)
            throws InterruptedException {
        begin();
        Semaphore ended = new Semaphore(0);
        long offered = 0;
        long begun = System.nanoTime();
        long length = TimeUnit.SECONDS.toNanos(seconds);
        for (long now = 0; now < length; now = System.nanoTime() - begun) {
            long due = (long) (now * 1e-9 * perSecond);
            if (offered >= due) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            for (int i = 0; offered < due && i < BATCH; i++) {
                offered++;
                propose(command, ended);
            }
        }
        String result = result(offered);
        ended.acquire(Math.toIntExact(offered));
        return result;
    }

    private void propose(Payload command, Semaphore ended) {
        var unused =
                client.propose(command)
                        .handle( // whenComplete would wrap each failure in a new exception
                                (response, failure) -> {
                                    LongAdder outcome =
                                            failure == null
                                                    ? done
                                                    : failure instanceof NotDone
                                                            ? refused
                                                            : unknown;
                                    outcome.increment();
                                    ended.release();
                                    return null;
                                });
    }

    private void begin() {
        done.reset();
        refused.reset();
        unknown.reset();
    }

    private String result(long offered) {
        return done.sum() + " " + refused.sum() + " " + unknown.sum() + " " + offered;
    }
}
