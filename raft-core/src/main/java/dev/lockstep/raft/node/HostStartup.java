package dev.lockstep.raft.node;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.HostRuntime;
import dev.lockstep.raft.runtime.LifecycleLog;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.runtime.monitor.GuardedListener;
import dev.lockstep.raft.runtime.monitor.GuardedMetrics;
import dev.lockstep.raft.runtime.opening.GroupOptions;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.RaftMetrics;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.Transport;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/** Checks a builder's settings against each other, opens the storage and starts the runtime. */
record HostStartup(
        ClusterId cluster,
        NodeId self,
        Peers peers,
        Storage storage,
        Transport transport,
        HostSettings settings) {
    RaftHost start() throws IOException {
        if (!peers.nodes().contains(self)) {
            throw new IllegalArgumentException(
                    "this node, "
                            + self
                            + ", is not among the peers "
                            + peers.nodes()
                            + "; add its own address to the list");
        }
        List<HostExtension> extensions = List.copyOf(settings.extensions.values());
        extensions.forEach(each -> each.validate(self, peers, transport, extensions));
        GroupOptions options =
                new GroupOptions(
                        settings.options,
                        settings.groupOptions,
                        settings.optionsLookup,
                        transport.maxMessageBytes(),
                        settings.autopilot == null ? null : settings.autopilot.rules,
                        settings.sharedMembership,
                        settings.founders,
                        settings.join);
        settings.witnesses.check(peers.nodes(), options);
        LogStore store = storage.open(cluster, self);
        try {
            settings.witnesses.checkDirectory(store);
            Workers workers = settings.workers == null ? new Threads(self) : settings.workers;
            HostRuntime runtime = HostRuntime.start(parts(store, options, workers));
            LifecycleLog.started(RaftHost.libraryVersion(), store, peers, workers);
            return new RaftHost(runtime, workers, extensions);
        } catch (IOException | RuntimeException | Error e) { // Error: no thread available
            try {
                store.close(); // releases the directory lock for a later start
            } catch (IOException | RuntimeException failure) {
                e.addSuppressed(failure);
            }
            throw e;
        }
    }

    private HostRuntime.Parts parts(LogStore store, GroupOptions options, Workers workers) {
        return new HostRuntime.Parts(
                store,
                transport,
                peers,
                settings.witnesses,
                options,
                allListeners(),
                allMetrics(),
                settings.clock,
                workers,
                settings.callbacks,
                settings.coreThreads,
                settings.applyThreads,
                settings.stallTimeout,
                new MemoryBudget(settings.memoryBytes),
                settings.attributes,
                settings.seed == null ? new SecureRandom().nextLong() : settings.seed);
    }

    private RaftListener allListeners() {
        List<RaftListener> all = new ArrayList<>();
        all.add(settings.listener);
        settings.extensions.values().forEach(extension -> all.addAll(extension.listeners()));
        return all.size() == 1 ? settings.listener : new GuardedListener(all, new Object());
    }

    private RaftMetrics allMetrics() {
        return settings.extensions.values().stream()
                .flatMap(extension -> extension.metrics(self).stream())
                .reduce(settings.metrics, GuardedMetrics::both);
    }
}
