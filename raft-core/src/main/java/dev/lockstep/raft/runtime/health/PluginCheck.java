package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.runtime.logging.Loggers;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;

/**
 * Reports a custom transport that skips the check of boots, with one warning and a finding.
 * Thread-safe.
 */
public final class PluginCheck {
    private static final Logger LOG = Loggers.of(PluginCheck.class);
    private static final String GUIDE = " See the guide 'Custom storage and transport'.";

    private final NodeId self;
    private final CopyOnWriteArrayList<HostFinding> findings = new CopyOnWriteArrayList<>();

    public PluginCheck(NodeId self) {
        this.self = self;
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
