package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ReadLevel;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** A linearizable read that needs no right, so that every {@code CoordinationPolicy} allows it. */
final class QuorumProbe {
    /**
     * Asks for the grants of lease 0, which never exists. Uses only compile-time constants, because
     * the encoder's package is not exported.
     */
    private static final Payload QUERY =
            Payload.wrap(
                    ByteBuffer.allocate(2 + Long.BYTES)
                            .put((byte) Wire.PERMITS)
                            .put((byte) PermitTable.GRANTS)
                            .putLong(0)
                            .array());

    private QuorumProbe() {}

    static CompletableFuture<?> send(Coordination coordination) {
        return MicrometerTracing.untraced(
                () -> coordination.group().readStamped(QUERY, ReadLevel.LINEARIZABLE));
    }
}
