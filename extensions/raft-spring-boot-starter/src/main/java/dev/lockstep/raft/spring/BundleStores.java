package dev.lockstep.raft.spring;

import dev.lockstep.raft.transport.netty.TlsOptions;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Collections;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.NoSuchSslBundleException;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslOptions;

/**
 * Mirrors an SSL bundle in two key stores. Spring replaces a bundle when it reloads it, whereas a
 * port reads the same stores again.
 */
final class BundleStores {
    private static final char[] NO_PASSWORD = {};

    private final KeyStore keys = KeyStore.getInstance("JKS"); // PKCS#12 derives keys slowly
    private final KeyStore authorities = KeyStore.getInstance("JKS");

    private BundleStores() throws GeneralSecurityException {}

    /** Returns the lookup of a bundle by its name. */
    static Function<String, TlsOptions> in(ObjectProvider<SslBundles> registry) {
        return name -> {
            try {
                SslBundles bundles = registry.getIfAvailable();
                if (bundles == null) {
                    throw new NoSuchSslBundleException(name, "SSL bundles are not configured");
                }
                return new BundleStores().follow(bundles, name);
            } catch (NoSuchSslBundleException e) {
                throw new IllegalArgumentException(
                        "there is no SSL bundle '" + name + "'; define it under spring.ssl.bundle",
                        e);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e); // every JDK has JKS
            }
        };
    }

    private TlsOptions follow(SslBundles bundles, String name) {
        SslBundle bundle = bundles.getBundle(name);
        copy(bundle);
        bundles.addBundleUpdateHandler(name, this::copy);
        TlsOptions tls;
        if (bundle.getStores().getKeyStore() == null) {
            tls = TlsOptions.ofTrustStore(authorities);
        } else {
            tls = TlsOptions.ofKeyStore(keys, NO_PASSWORD);
            tls =
                    bundle.getStores().getTrustStore() == null
                            ? tls
                            : tls.withTrustStore(authorities);
        }
        SslOptions options = bundle.getOptions();
        String[] protocols = options.getEnabledProtocols();
        String[] ciphers = options.getCiphers();
        tls = protocols == null ? tls : tls.withProtocols(protocols);
        return ciphers == null ? tls : tls.withCiphers(ciphers);
    }

    private void copy(SslBundle bundle) {
        String password =
                Objects.requireNonNullElse(
                        bundle.getKey().getPassword(),
                        Objects.requireNonNullElse(bundle.getStores().getKeyStorePassword(), ""));
        try {
            replace(
                    keys,
                    bundle.getStores().getKeyStore(),
                    password.toCharArray(),
                    bundle.getKey().getAlias());
            replace(authorities, bundle.getStores().getTrustStore(), null, null);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalArgumentException("the SSL bundle can't be used: " + e, e);
        }
    }

    /**
     * Replaces the entries of a store with those of another.
     *
     * @param password that of the keys; null to take only their certificates
     * @param onlyKey the alias of the key to take; null for all
     */
    private static void replace(
            KeyStore target,
            @Nullable KeyStore source,
            char @Nullable [] password,
            @Nullable String onlyKey)
            throws GeneralSecurityException, IOException {
        synchronized (target) {
            target.load(null, null);
            for (String alias : Collections.list(target.aliases())) {
                target.deleteEntry(alias);
            }
            if (source == null) {
                return;
            }
            for (String alias : Collections.list(source.aliases())) {
                if (source.getCertificate(alias) == null) {
                    continue; // a secret key
                }
                if (password == null || !source.isKeyEntry(alias)) {
                    target.setCertificateEntry(alias, source.getCertificate(alias));
                } else if (onlyKey == null || onlyKey.equalsIgnoreCase(alias)) {
                    target.setKeyEntry(
                            alias,
                            source.getKey(alias, password),
                            NO_PASSWORD,
                            source.getCertificateChain(alias));
                }
            }
        }
    }
}
