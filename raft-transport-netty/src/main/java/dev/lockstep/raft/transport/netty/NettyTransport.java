package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.EventLoop;
import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.Peers;
import dev.lockstep.raft.spi.Transport;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Carries envelopes over TCP. Each host dials each peer and sends on the connection that it
 * dialled; one thread, named {@code lockstep-net-<node>}, does all of it and is lent to run the
 * cores. The wire format is documented in {@code docs/wire-format.md}.
 *
 * <p>What this transport never does is tell a peer's bytes to anybody before both sides have proven
 * that they are of one cluster, speak a common version, and are who the other expects. A transport
 * serves one host, once.
 */
public final class NettyTransport implements Transport {
    private final NettyOptions options;
    private final NameLookup lookup;
    private final @Nullable TlsOptions tlsOptions;
    private final @Nullable SslProvider tlsProvider;
    private final Tally tally = new Tally();
    private final AtomicBoolean used = new AtomicBoolean();
    private volatile @Nullable Station station;

    /**
     * @param tls null for plaintext
     * @param provider null for Netty's default, so that no Netty class is loaded before the start
     */
    NettyTransport(
            NettyOptions options,
            @Nullable TlsOptions tls,
            @Nullable SslProvider provider,
            NameLookup lookup) {
        this.options = options;
        this.tlsOptions = tls;
        this.tlsProvider = provider;
        this.lookup = lookup;
    }

    /**
     * Without encryption, and with identities that are claimed and not proven by a key: for
     * loopback and for networks that only the cluster's hosts can reach.
     */
    public static NettyTransport plaintext() {
        return plaintext(NettyOptions.defaults());
    }

    /** The same with other limits and times. */
    public static NettyTransport plaintext(NettyOptions options) {
        return new NettyTransport(options, null, null, NameLookup.SYSTEM);
    }

    /**
     * With TLS on every connection, and a certificate on both sides of it that names the node. It
     * is done by OpenSSL where {@code netty-tcnative} is on the class path and no cipher suites are
     * chosen, else by the JDK.
     */
    public static NettyTransport tls(TlsOptions tls) {
        return tls(tls, NettyOptions.defaults());
    }

    /** The same with other limits and times. */
    public static NettyTransport tls(TlsOptions tls, NettyOptions options) {
        return new NettyTransport(options, tls, null, NameLookup.SYSTEM);
    }

    /**
     * {@inheritDoc}
     *
     * @throws IOException when the address can't be listened on, the files for TLS can't be used,
     *     or Netty or protobuf-java is missing or unsupported
     * @throws InterruptedIOException when the thread is interrupted; its interrupt status stays set
     * @throws IllegalArgumentException when the peers don't name this host
     * @throws IllegalStateException when it was started before
     */
    @Override
    public void start(HostIdentity identity, Peers peers, Receiver receiver) throws IOException {
        if (!used.compareAndSet(false, true)) {
            throw new IllegalStateException(
                    "a transport is started once; make a new one for " + identity.node());
        }
        try {
            open(identity, peers, receiver);
        } catch (LinkageError e) {
            close();
            throw Dependencies.incompatibleNetty(e);
        } catch (IOException e) {
            close();
            throw Thread.currentThread().isInterrupted() ? interrupted(identity, e) : e;
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
        if (Thread.currentThread().isInterrupted()) {
            close();
            throw interrupted(identity, null);
        }
    }

    private void open(HostIdentity identity, Peers peers, Receiver receiver) throws IOException {
        Dependencies.check(identity);
        Tls tls = null;
        if (tlsOptions != null) {
            SslProvider provider =
                    tlsProvider == null ? SslContext.defaultServerProvider() : tlsProvider;
            tls = new Tls(tlsOptions, provider, identity);
        }
        Station started = new Station(identity, peers, options, receiver, tls, tally, lookup);
        station = started;
        started.listen(lookup);
    }

    private static IOException interrupted(HostIdentity identity, @Nullable IOException cause) {
        IOException failure =
                new InterruptedIOException(
                        "The start of "
                                + identity.node()
                                + " was interrupted. The transport is closed; retry with a new one.");
        failure.initCause(cause);
        return failure;
    }

    @Override
    public EventLoop loop() {
        return started().loop();
    }

    @Override
    public boolean send(NodeId to, Envelope envelope) {
        return started().send(to, envelope);
    }

    @Override
    public long maxMessageBytes() {
        return options.maxFrameBytes();
    }

    @Override
    public void flush() {
        started().flush();
    }

    /**
     * {@inheritDoc} Tasks that the lent loop holds are still run, those that wait for a time are
     * forgotten. Called on the loop itself it doesn't wait, since the loop can't wait for its own
     * end.
     */
    @Override
    public void close() {
        used.set(true);
        Station closing = station;
        if (closing != null) {
            closing.close();
        }
    }

    /**
     * Reads the files for TLS again, at once. Connections that are there live on with the
     * certificates that they began with.
     *
     * @throws IOException when they can't be used, or the certificate has expired; the old ones
     *     stay in use
     * @throws IllegalStateException when this transport has no TLS, or isn't started
     */
    public void reloadCertificates() throws IOException {
        tls().reload();
    }

    /**
     * Until when this host's certificate is valid, and the intermediate ones in its file. Alert on
     * it in time.
     *
     * @throws IllegalStateException when this transport has no TLS, or isn't started
     */
    public Instant certificateExpiry() {
        return tls().expiry();
    }

    private Tls tls() {
        Station running = station;
        Tls tls = running == null ? null : running.tls();
        if (tls == null) {
            throw new IllegalStateException("this transport has no TLS, or isn't started");
        }
        return tls;
    }

    /** What was counted since the start. Any thread may ask. */
    public NettyCounters counters() {
        return tally.read();
    }

    /** Where it listens: the port that the system chose, if it was asked to. */
    InetSocketAddress boundAddress() {
        return started().boundAddress();
    }

    private Station started() {
        return Objects.requireNonNull(station, "the transport isn't started");
    }
}
