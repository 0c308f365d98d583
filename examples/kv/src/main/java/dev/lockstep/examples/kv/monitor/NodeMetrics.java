package dev.lockstep.examples.kv.monitor;

import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.time.Instant;

/** The node's Raft and JVM metrics, in a Prometheus registry. */
public final class NodeMetrics implements AutoCloseable {
    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final MicrometerMetrics raftMetrics;

    public NodeMetrics(NodeId node) {
        raftMetrics = MicrometerMetrics.builder(registry, node.value()).histograms().build();
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
    }

    /** Returns the metrics sink to pass to the host's builder. */
    public MicrometerMetrics raftMetrics() {
        return raftMetrics;
    }

    public void bind(RaftHost host) {
        raftMetrics.bind(host);
    }

    /** Adds a gauge for the certificate expiry of a started TLS transport. */
    public void watchCertificate(NettyTransport transport) {
        Gauge.builder(
                        "lockstep.certificate.left.seconds",
                        transport,
                        of -> Duration.between(Instant.now(), of.certificateExpiry()).toSeconds())
                .description("Seconds until the first certificate in the node's chain expires")
                .strongReference(true)
                .register(registry);
    }

    /** Returns all metrics in the Prometheus text format. */
    public String scrape() {
        return registry.scrape();
    }

    @Override
    public void close() {
        raftMetrics.close();
        registry.close();
    }
}
