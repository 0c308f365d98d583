package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.model.HostFinding;

/** The warning of a port that is between plaintext and TLS. */
public final class PlaintextFinding {
    private PlaintextFinding() {}

    public static HostFinding of(String port) {
        return HostFinding.warning(
                "certificates",
                "the " + port + " port has TLS, but still accepts plaintext from anyone",
                "Finish the migration: set tls-migration=dial-tls on all hosts and clients, and then"
                        + " remove it together with the plaintext keys.");
    }
}
