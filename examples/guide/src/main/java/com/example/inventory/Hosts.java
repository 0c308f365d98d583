package com.example.inventory;

import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.PeerResolver;
import dev.lockstep.raft.transport.netty.NettyTransport;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.util.Map;

/** Samples that set up a host. */
final class Hosts {
    private Hosts() {}

    static RaftHost startWithMetrics(HostConfig config, MeterRegistry registry) throws IOException {
        var metrics = MicrometerMetrics.builder(registry, config.node().value()).build();
        RaftHost host = config.hostBuilder().metrics(metrics).start();
        metrics.bind(host); // registers the gauges
        return host;
    }

    static RaftHost startAndReload(HostConfig config) throws IOException {
        NettyTransport transport = config.newTransport();
        RaftHost host = config.hostBuilder().transport(transport).start();
        // Later, when the files have changed:
        transport.reloadCertificates();
        return host;
    }

    static RaftHost startWithRegistry(HostConfig config, Map<NodeId, PeerAddress> registry)
            throws IOException {
        PeerResolver resolver = registry::get; // called concurrently
        return config.hostBuilder().peers(resolver, "n1", "n2", "n3").start();
    }
}
