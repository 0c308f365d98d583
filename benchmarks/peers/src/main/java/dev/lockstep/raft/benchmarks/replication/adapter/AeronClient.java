package dev.lockstep.raft.benchmarks.replication.adapter;

import io.aeron.cluster.client.AeronCluster;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;

/** The thread that submits commands to the local Aeron node over IPC while that node leads. */
final class AeronClient implements Runnable {
    private static final String CHANNEL = "aeron:ipc?term-length=4m";
    private static final long KEEPALIVE_NANOS = 500_000_000;
    private static final int BATCH = 64;

    private record Request(DirectBuffer command, CompletableFuture<Long> result) {}

    private final Queue<Request> queued = new ConcurrentLinkedQueue<>();
    private final Map<Long, Request> inFlight = new HashMap<>();
    private final String media;
    private final BooleanSupplier leader;
    private final IdleStrategy idle;
    private volatile boolean connected;

    AeronClient(String media, BooleanSupplier leader, IdleStrategy idle) {
        this.media = media;
        this.leader = leader;
        this.idle = idle;
    }

    boolean isConnected() {
        return connected;
    }

    CompletableFuture<Long> submit(byte[] command) {
        var result = new CompletableFuture<Long>();
        queued.add(new Request(new UnsafeBuffer(command), result));
        return result;
    }

    @Override
    public void run() {
        while (!Thread.currentThread().isInterrupted()) {
            if (leader.getAsBoolean()) {
                try (AeronCluster cluster = connect()) {
                    connected = true;
                    exchange(cluster);
                } catch (RuntimeException e) {
                    System.err.println("the cluster session failed and will be reopened: " + e);
                }
                connected = false;
            }
            failPending();
            LockSupport.parkNanos(5_000_000);
            idle.idle();
        }
    }

    private AeronCluster connect() {
        return AeronCluster.connect(
                new AeronCluster.Context()
                        .aeronDirectoryName(media)
                        .ingressChannel(CHANNEL)
                        .egressChannel(CHANNEL)
                        .egressListener(
                                (session, time, buffer, offset, length, header) ->
                                        onResponse(buffer, offset)));
    }

    private void exchange(AeronCluster cluster) {
        long keepaliveNanos = System.nanoTime();
        while (leader.getAsBoolean() && !cluster.isClosed()) {
            idle.idle(cluster.pollEgress() + offerQueued(cluster));
            if (System.nanoTime() - keepaliveNanos > KEEPALIVE_NANOS) {
                cluster.sendKeepAlive();
                keepaliveNanos = System.nanoTime();
            }
        }
    }

    private int offerQueued(AeronCluster cluster) {
        for (int sent = 0; sent < BATCH; sent++) {
            Request next = queued.peek();
            if (next == null || cluster.offer(next.command(), 0, next.command().capacity()) < 0) {
                return sent;
            }
            inFlight.put(next.command().getLong(0), queued.remove());
        }
        return BATCH;
    }

    private void onResponse(DirectBuffer buffer, int offset) {
        Request request = inFlight.remove(buffer.getLong(offset));
        if (request != null) {
            request.result().complete(buffer.getLong(offset + Long.BYTES));
        }
    }

    private void failPending() {
        queued.addAll(inFlight.values());
        inFlight.clear();
        for (Request request = queued.poll(); request != null; request = queued.poll()) {
            request.result().completeExceptionally(new IOException("no session with a leader"));
        }
    }
}
