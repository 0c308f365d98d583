package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.transport.netty.TlsOptions;
import java.security.KeyStore;
import org.jspecify.annotations.Nullable;

/**
 * The TLS options together with the key store secrets that {@link TlsOptions.Store} hides.
 *
 * @param keyStore null if the certificate and key are PEM
 * @param trustStore null if the CAs are PEM
 */
public record KeySources(TlsOptions options, @Nullable Store keyStore, @Nullable Store trustStore) {
    /** How to open a key store. */
    public static final class Store {
        /** Null for a store in a file. */
        final @Nullable KeyStore loaded;

        final char[] password;
        final @Nullable String alias;

        public Store(@Nullable KeyStore loaded, char[] password, @Nullable String alias) {
            this.loaded = loaded;
            this.password = password;
            this.alias = alias;
        }
    }
}
