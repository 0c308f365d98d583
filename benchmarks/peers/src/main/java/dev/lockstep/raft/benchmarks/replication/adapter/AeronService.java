package dev.lockstep.raft.benchmarks.replication.adapter;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** The counter as an Aeron service. A response is the command's first word and then the count. */
final class AeronService implements ClusteredService {
    private final Counter counter;
    private final UnsafeBuffer response = new UnsafeBuffer(new byte[2 * Long.BYTES]);
    private byte[] command = new byte[0];
    private @Nullable Cluster cluster;
    private volatile boolean leader;

    AeronService(Counter counter) {
        this.counter = counter;
    }

    boolean isLeader() {
        return leader;
    }

    @Override
    public void onStart(Cluster cluster, @Nullable Image snapshot) {
        this.cluster = cluster;
        onRoleChange(cluster.role());
    }

    @Override
    public void onRoleChange(Cluster.Role role) {
        leader = role == Cluster.Role.LEADER;
    }

    @Override
    public void onSessionMessage(
            @Nullable ClientSession session,
            long timestamp,
            DirectBuffer buffer,
            int offset,
            int length,
            Header header) {
        if (command.length != length) {
            command = new byte[length];
        }
        buffer.getBytes(offset, command);
        response.putLong(0, buffer.getLong(offset));
        response.putLong(Long.BYTES, counter.apply(ByteBuffer.wrap(command)));
        if (session != null && leader) {
            var idle = Objects.requireNonNull(cluster).idleStrategy();
            idle.reset();
            while (shouldRetry(session.offer(response, 0, response.capacity()))) {
                idle.idle();
            }
        }
    }

    private static boolean shouldRetry(long result) {
        return result == Publication.BACK_PRESSURED || result == Publication.ADMIN_ACTION;
    }

    @Override
    public void onTakeSnapshot(ExclusivePublication publication) {
        throw new UnsupportedOperationException("the benchmark requests no snapshots");
    }

    @Override
    public void onSessionOpen(ClientSession session, long timestamp) {}

    @Override
    public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

    @Override
    public void onTimerEvent(long correlationId, long timestamp) {}

    @Override
    public void onTerminate(Cluster cluster) {}
}
