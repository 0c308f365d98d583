package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.LogText;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.loop.Threads;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Workers;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/** Writes the first and the last line of a host's log. */
public final class LifecycleLog {
    private static final Logger LOG = Loggers.of(LifecycleLog.class);
    private static final long MAX_WAIT_MILLIS = 200;

    private LifecycleLog() {}

    /** The resolver and the store may block, which must not delay the start for long. */
    public static void started(String version, LogStore store, Peers peers, Workers workers) {
        Runnable write = () -> writeStart(version, store, peers);
        if (!workers.canStall()) {
            write.run();
            return;
        }
        String name = "lockstep-" + store.identity().node() + "-start";
        try {
            Threads.startDaemon(name, write).join(MAX_WAIT_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (OutOfMemoryError noThread) {
            write.run();
        }
    }

    private static void writeStart(String version, LogStore store, Peers peers) {
        HostIdentity self = store.identity();
        LOG.info(
                "Lockstep {} has started: cluster {}, node {}, {}, address {}",
                version,
                self.cluster(),
                self.node(),
                location(store),
                address(self, peers));
    }

    private static String address(HostIdentity self, Peers peers) {
        PeerAddress address;
        try {
            address = peers.resolver().resolve(self.node());
        } catch (IOException | RuntimeException e) {
            LOG.debug("This host's address is unknown", e);
            return "unknown";
        }
        return address == null ? "none" : address.toString().split("=", 2)[1];
    }

    private static String location(LogStore store) {
        String directories = "";
        try {
            directories =
                    store.volumes().stream()
                            .map(LogStore.Volume::directory)
                            .filter(Objects::nonNull)
                            .map(directory -> LogText.escape(directory.toAbsolutePath()))
                            .collect(Collectors.joining(" and "));
        } catch (IOException | RuntimeException e) {
            LOG.debug("The store's volumes are unknown", e);
        } catch (LinkageError e) {
            LOG.error("The store cannot list its volumes; check the class path", e);
        }
        return directories.isEmpty()
                ? "storage " + store.getClass().getName()
                : "directory " + directories;
    }

    static void stopped(HostIdentity self) {
        LOG.info("Lockstep has stopped: cluster {}, node {}", self.cluster(), self.node());
    }
}
