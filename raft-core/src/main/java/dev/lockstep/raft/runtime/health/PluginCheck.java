package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoreGuarantees;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;

/**
 * Reports the safety guarantees that a custom store or transport turns off, with one warning in the
 * log and a finding for each plug-in. Thread-safe.
 */
public final class PluginCheck {
    private static final Logger LOG = Loggers.of(PluginCheck.class);
    private static final String GUIDE = " See the guide 'Custom storage and transport'.";

    private final NodeId self;
    private final CopyOnWriteArrayList<HostFinding> findings = new CopyOnWriteArrayList<>();

    public PluginCheck(NodeId self) {
        this.self = self;
    }

    /** Examines the store. Called on the log thread, to which a store may be confined. */
    public void examine(LogStore store) {
        List<String> missing = StoreGuarantees.missingFrom(store);
        if (!missing.isEmpty()) {
            report(
                    HostFinding.warning(
                            "disk",
                            "the log store lacks safety guarantees. " + String.join(" ", missing),
                            "Implement these methods in "
                                    + store.getClass().getName()
                                    + ", or forward them if it wraps another store."
                                    + GUIDE));
        }
    }

    /** Reports that the transport has delivered a message without a check of the peer's boot. */
    public void bootCheckSkipped() {
        report(
                HostFinding.warning(
                        MemberChecks.NODES,
                        "the transport delivers messages without a check of the peer's boot, so this"
                                + " host accepts a peer that runs on an old copy of its data, which"
                                + " can lose acknowledged writes.",
                        "Pass the HostIdentity of each handshake to Transport.Receiver.peerBoots."
                                + " A wrapper of the receiver must forward that method."
                                + GUIDE));
    }

    private void report(HostFinding finding) {
        if (findings.addIfAbsent(finding)) {
            LOG.warn("{}: {} {}", self, finding.message(), finding.remedy());
        }
    }

    public List<HostFinding> findings() {
        return List.copyOf(findings);
    }
}
