package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.spi.PortCertificates;
import dev.lockstep.raft.transport.netty.tls.ClientPortTls;
import java.io.IOException;
import javax.net.ssl.SSLEngine;

/**
 * TLS for a port of the application whose callers present no certificate. It reads and reloads its
 * files as Lockstep's own ports do. Thread-safe.
 *
 * @since 0.12
 */
public final class ServerTls {
    private final ClientPortTls keys;

    private ServerTls(ClientPortTls keys) {
        this.keys = keys;
    }

    /**
     * Reads the certificate and its key.
     *
     * @throws IOException if a source is unusable; names it and the reason
     */
    public static ServerTls open(TlsOptions options) throws IOException {
        return new ServerTls(ClientPortTls.forServer(NettyTransport.keySources(options), null));
    }

    /**
     * Creates the engine of a new connection, for Netty's {@code SslHandler}, which releases it.
     */
    public SSLEngine newEngine() {
        SSLEngine engine = keys.newEngine();
        engine.setNeedClientAuth(false);
        return engine;
    }

    /**
     * Uses changed sources for new connections. If they are unusable or not valid now, it logs why
     * and keeps the current ones. May block on disk I/O.
     */
    public void reload() {
        keys.reload();
    }

    /** Returns the certificates now in use, for {@code RaftHost.reportCertificates}. */
    public PortCertificates certificates(String port) {
        return keys.certificates(port, false);
    }
}
