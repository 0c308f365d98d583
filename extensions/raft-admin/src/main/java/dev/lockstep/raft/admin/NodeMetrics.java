package dev.lockstep.raft.admin;

import dev.lockstep.raft.metrics.micrometer.MicrometerMetrics;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.RaftMetrics;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.config.MeterFilterReply;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's Raft and JVM metrics, in a Prometheus registry of the endpoint's own. */
final class NodeMetrics implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeMetrics.class);
    private static final int MAX_TAGGED_GROUPS = 100;

    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final MicrometerMetrics raftMetrics;
    private final GroupLimit limit = new GroupLimit();

    NodeMetrics(NodeId node, boolean perGroup) {
        registry.config().meterFilter(limit);
        MicrometerMetrics.Builder builder =
                MicrometerMetrics.builder(registry, node.value()).histograms();
        raftMetrics = (perGroup ? builder : builder.withoutGroupTag()).build();
    }

    /** Returns the receivers of the host's measurements, in calling order. */
    List<RaftMetrics> receivers() {
        return List.of(limit, raftMetrics);
    }

    void bind(RaftHost host) {
        host.groups().forEach(group -> limit.groupOpened(group.id()));
        raftMetrics.bind(host);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
    }

    String scrape() {
        return registry.scrape();
    }

    @Override
    public void close() {
        raftMetrics.close();
        registry.close();
    }

    /** Bounds the registry's memory, because each group has hundreds of series. */
    private static final class GroupLimit implements MeterFilter, RaftMetrics {
        private final Set<String> tagged = ConcurrentHashMap.newKeySet();
        private final AtomicBoolean warned = new AtomicBoolean();

        @Override
        public void groupOpened(GroupId group) {
            if (tagged.size() < MAX_TAGGED_GROUPS) {
                tagged.add(group.name());
            }
        }

        @Override
        public void groupClosed(GroupId group) {
            tagged.remove(group.name());
        }

        @Override
        public MeterFilterReply accept(Meter.Id id) {
            String group = id.getTag("group");
            if (group == null || tagged.contains(group)) {
                return MeterFilterReply.NEUTRAL;
            }
            if (tagged.size() >= MAX_TAGGED_GROUPS && !warned.getAndSet(true)) {
                LOG.warn(
                        "/metrics has per-group series for only {} groups; set"
                                + " admin.metrics-per-group=false for totals over all groups",
                        MAX_TAGGED_GROUPS);
            }
            return MeterFilterReply.DENY;
        }
    }
}
