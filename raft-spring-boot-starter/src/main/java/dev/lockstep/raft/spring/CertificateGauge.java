package dev.lockstep.raft.spring;

import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Reports the time that a host's certificate has left, under the admin endpoint's name for it. */
final class CertificateGauge implements AutoCloseable {
    private final MeterRegistry registry;
    private final Gauge gauge;

    private CertificateGauge(MeterRegistry registry, String node, NettyTransport transport) {
        this.registry = registry;
        gauge =
                Gauge.builder(
                                "lockstep.certificate.left.seconds",
                                () ->
                                        Duration.between(
                                                        Instant.now(),
                                                        transport.certificateExpiry())
                                                .toSeconds())
                        .description(
                                "Seconds until the first certificate in the node's chain expires")
                        .tag("node", node)
                        .register(registry);
    }

    /** Returns null if there is no registry or the host does not use TLS. */
    static @Nullable CertificateGauge register(RaftHost host, @Nullable MeterRegistry registry) {
        return registry != null
                        && host.transport() instanceof NettyTransport netty
                        && !netty.trustedAuthorities().isEmpty()
                ? new CertificateGauge(registry, host.identity().node().value(), netty)
                : null;
    }

    @Override
    public void close() {
        registry.remove(gauge);
    }
}
