package dev.lockstep.raft.transport.netty.tls;

import java.nio.file.Path;
import java.security.KeyStore;
import org.jspecify.annotations.Nullable;

/**
 * The contents of the exported {@code TlsOptions}, including the key store secrets that it hides.
 *
 * @param keyStore null if the certificate and key are PEM
 * @param trustStore null if the CAs are PEM
 * @param trustIsImplied whether the CAs come from the key store only because none were named
 */
public record KeySources(
        Path certificate,
        Path privateKey,
        Path trusted,
        @Nullable Store keyStore,
        @Nullable Store trustStore,
        boolean trustIsImplied,
        TlsSettings settings) {
    boolean hasKey() {
        return keyStore != null || !certificate.toString().isEmpty();
    }

    boolean hasTrust() {
        return trustStore != null || !trusted.toString().isEmpty();
    }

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
