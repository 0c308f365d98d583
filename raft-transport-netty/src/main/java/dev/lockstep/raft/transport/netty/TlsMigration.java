package dev.lockstep.raft.transport.netty;

/**
 * The two steps between plaintext and TLS. In both, a port accepts either protocol. Take every host
 * and client through one step before any starts the next.
 */
public enum TlsMigration {
    /** The first step: hosts accept TLS, but still dial in plaintext. */
    DIAL_PLAINTEXT,

    /** The second step: hosts dial with TLS, but still accept plaintext. */
    DIAL_TLS
}
