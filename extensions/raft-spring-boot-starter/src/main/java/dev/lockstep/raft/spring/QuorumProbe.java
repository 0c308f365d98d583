package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.metrics.micrometer.MicrometerTracing;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;

/** A linearizable read that needs no right, so that every {@code CoordinationPolicy} allows it. */
final class QuorumProbe {
    /**
     * Asks the permits (2) for the grants (4) of lease 0, which never exists. The bytes are those
     * of a released format, whose encoder is not exported.
     */
    static final Payload QUERY = Payload.wrap(new byte[] {2, 4, 0, 0, 0, 0, 0, 0, 0, 0});

    private QuorumProbe() {}

    static CompletableFuture<?> send(Coordination coordination) {
        return MicrometerTracing.untraced(
                () -> coordination.group().readStamped(QUERY, ReadLevel.LINEARIZABLE));
    }
}
