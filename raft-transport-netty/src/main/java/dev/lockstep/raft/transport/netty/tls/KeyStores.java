package dev.lockstep.raft.transport.netty.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.CharBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads keys and trusted certificates from key stores. */
final class KeyStores {
    private KeyStores() {}

    static KeyStore parse(byte[] file, char[] password) throws GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12"); // also reads JKS
        try {
            store.load(new ByteArrayInputStream(file), password);
            return store;
        } catch (IOException e) {
            if (!(e.getCause() instanceof UnrecoverableKeyException)) {
                throw new GeneralSecurityException(
                        "it isn't a complete PKCS#12 or JKS file. If it is PEM, configure it as PEM",
                        e);
            }
            throw new GeneralSecurityException(explainRefused(password), e);
        }
    }

    private static String explainRefused(char[] password) {
        if (password.length == 0) {
            return "it has a password, but none was given. Set the store's password";
        }
        if (CharBuffer.wrap(password).chars().anyMatch(c -> c > '~')) {
            return "the password has non-ASCII characters, and may be refused although it is right:"
                    + " Java and OpenSSL encode them differently for legacy ciphers, and a locale"
                    + " without UTF-8 changes them. Export the file again with an ASCII password";
        }
        return "the password is wrong, or the file is corrupt"
                + (CharBuffer.wrap(password).chars().anyMatch(c -> c < ' ')
                        ? ". Check the password for line breaks"
                        : "");
    }

    static KeyStore.PrivateKeyEntry keyEntry(KeyStore store, KeySources.Store access)
            throws GeneralSecurityException {
        synchronized (store) {
            String alias = keyAlias(store, access.alias);
            PrivateKey key;
            try {
                key = (PrivateKey) store.getKey(alias, access.password);
            } catch (UnrecoverableKeyException e) {
                throw new GeneralSecurityException(
                        "the password of key '" + alias + "' is wrong", e);
            }
            Certificate[] chain = store.getCertificateChain(alias);
            if (chain == null || chain.length == 0) {
                throw new GeneralSecurityException(
                        "key '" + alias + "' has no certificate. Import its chain");
            }
            if (key.getEncoded() == null) {
                throw new GeneralSecurityException(
                        "key '" + alias + "' can't be exported. Hardware keys are not supported");
            }
            if (!CertificateChains.isPair(key, chain[0].getPublicKey())) {
                throw new GeneralSecurityException(CertificateChains.KEY_MISMATCH);
            }
            return new KeyStore.PrivateKeyEntry(key, chain);
        }
    }

    private static String keyAlias(KeyStore store, @Nullable String chosen)
            throws GeneralSecurityException {
        List<String> aliases = aliases(store, KeyStore.PrivateKeyEntry.class);
        if (aliases.isEmpty()) {
            throw new GeneralSecurityException(
                    "Java finds no private key in it. Java skips a key that is not encrypted, so export"
                            + " it with a password and without '-keypbe NONE'. Also check that it"
                            + " isn't the trust store");
        }
        if (chosen == null) {
            if (aliases.size() > 1) {
                throw new GeneralSecurityException(
                        "it holds several private keys, "
                                + aliases
                                + ". Select one by its key alias"
                                + " (tls.key-alias or TlsOptions.withKeyAlias)");
            }
            return aliases.get(0);
        }
        if (!store.entryInstanceOf(chosen, KeyStore.PrivateKeyEntry.class)) {
            throw new GeneralSecurityException(
                    "it has no private key '" + chosen + "'. Its keys are " + aliases);
        }
        return chosen;
    }

    /**
     * Returns the trusted certificate entries.
     *
     * @param chain the host's chain if it came from this store, otherwise empty. OpenSSL marks no
     *     entry as trusted, so the JDK shows the CA of such a file only at the top of the chain
     */
    static List<X509Certificate> trusted(
            KeyStore store, List<X509Certificate> chain, boolean mayBeEmpty)
            throws GeneralSecurityException {
        List<X509Certificate> trusted = new ArrayList<>();
        synchronized (store) {
            for (String alias : aliases(store, KeyStore.TrustedCertificateEntry.class)) {
                trusted.add((X509Certificate) store.getCertificate(alias));
            }
        }
        if (!trusted.isEmpty()) {
            return trusted;
        }
        if (!chain.isEmpty()) {
            X509Certificate top = chain.get(chain.size() - 1);
            if (chain.size() > 1 || CertificateChains.isIssuedBy(top, top)) {
                return List.of(top);
            }
        }
        if (mayBeEmpty) {
            return List.of();
        }
        throw new GeneralSecurityException(
                "it holds no trusted certificate. Add the CA with keytool -importcert, or"
                        + " configure the CAs as a PEM file");
    }

    private static List<String> aliases(KeyStore store, Class<? extends KeyStore.Entry> type)
            throws GeneralSecurityException {
        List<String> aliases = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.entryInstanceOf(alias, type)) {
                aliases.add(alias);
            }
        }
        Collections.sort(aliases);
        return aliases;
    }
}
