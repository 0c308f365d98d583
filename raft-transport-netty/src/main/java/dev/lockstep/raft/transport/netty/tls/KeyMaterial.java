package dev.lockstep.raft.transport.netty.tls;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a host's TLS files or key stores at one moment.
 *
 * @param chain the certificate of {@code key}, followed by its issuers in order
 * @param impliedIssuer an issuer of the chain that is trusted only because no CAs were named. It
 *     may be a public or company-wide CA, so it must not admit anyone
 */
record KeyMaterial(
        PrivateKey key,
        List<X509Certificate> chain,
        List<X509Certificate> trusted,
        @Nullable X509Certificate impliedIssuer) {

    /**
     * Reads all sources. Paths are neither normalized nor resolved in advance, so each call follows
     * the current target of a symbolic link.
     *
     * @throws IOException if a source is unusable; names it and the reason
     */
    static KeyMaterial read(KeySources sources) throws IOException {
        Map<Path, byte[]> files = new HashMap<>(); // one version of a file that has several roles
        KeySources.Store keys = sources.keyStore();
        String source = certificateSource(sources);
        if (!sources.hasKey()) {
            throw new IOException("a port needs a certificate and its key, but none is named");
        }
        try {
            KeyPair pair;
            List<X509Certificate> certificates;
            if (keys == null) {
                certificates = Pem.certificates(bytes(sources.certificate(), files));
                source = sources.privateKey().toString();
                pair = Pem.keyPair(bytes(sources.privateKey(), files), certificates);
            } else {
                var entry = KeyStores.keyEntry(open(keys, sources.certificate(), files), keys);
                certificates =
                        Stream.of(entry.getCertificateChain())
                                .map(X509Certificate.class::cast)
                                .toList();
                pair = new KeyPair(entry.getCertificate().getPublicKey(), entry.getPrivateKey());
            }
            List<X509Certificate> chain = CertificateChains.ordered(pair.getPublic(), certificates);
            source = trustSource(sources);
            List<X509Certificate> trusted = readTrusted(sources, chain, files);
            return new KeyMaterial(
                    pair.getPrivate(),
                    chain,
                    trusted,
                    sources.trustIsImplied() ? issuerAmong(trusted, chain) : null);
        } catch (NoSuchFileException e) {
            throw new NoSuchFileException(source, null, "this TLS file does not exist");
        } catch (AccessDeniedException e) {
            throw new AccessDeniedException(source, null, "no permission to read this TLS file");
        } catch (GeneralSecurityException | IOException | RuntimeException e) {
            // The JDK's parsers report some corrupt input with unchecked exceptions.
            throw new IOException(source + " can't be used: " + e.getMessage(), e);
        }
    }

    static List<X509Certificate> readTrusted(
            KeySources sources, List<X509Certificate> chain, Map<Path, byte[]> files)
            throws IOException, GeneralSecurityException {
        KeySources.Store keys = sources.keyStore();
        KeySources.Store trust = sources.trustStore();
        if (trust == null) {
            return sources.hasTrust()
                    ? Pem.certificates(bytes(sources.trusted(), files))
                    : List.of();
        }
        boolean sameStore =
                keys != null
                        && Objects.equals(keys.loaded, trust.loaded)
                        && sources.trusted().equals(sources.certificate());
        return KeyStores.trusted(
                open(trust, sources.trusted(), files),
                sameStore ? chain : List.of(),
                sources.trustIsImplied());
    }

    static String trustSource(KeySources sources) {
        KeySources.Store trust = sources.trustStore();
        return trust != null && trust.loaded != null
                ? "the KeyStore of trusted CAs"
                : sources.trusted().toString();
    }

    /** A self-signed certificate is not its own issuer here: only its key can issue others. */
    private static @Nullable X509Certificate issuerAmong(
            List<X509Certificate> trusted, List<X509Certificate> chain) {
        return trusted.stream()
                .filter(ca -> !ca.getPublicKey().equals(chain.getFirst().getPublicKey()))
                .filter(
                        ca ->
                                chain.stream()
                                        .anyMatch(each -> CertificateChains.isIssuedBy(each, ca)))
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns this material, if its CAs may admit others to a port.
     *
     * @param keys the prefix of the port's configuration keys
     */
    KeyMaterial requireNamedTrust(String keys) throws IOException {
        if (trusted.isEmpty()) {
            throw new IOException(
                    "no trusted certificate is named, so none could be verified. Set %strusted, or call TlsOptions.withTrusted"
                            .formatted(keys));
        } else if (impliedIssuer == null) {
            return this;
        }
        throw new IOException(
                ("no trusted CA is named beside the key store, and its own CA, %s, would admit every"
                                + " holder of one of its certificates. Name a CA that is dedicated to this"
                                + " cluster in %2$strusted or %2$strust-store and its password, or with TlsOptions.withTrusted")
                        .formatted(impliedIssuer.getSubjectX500Principal(), keys));
    }

    /** Names the source of the host's certificate, for messages. */
    static String certificateSource(KeySources sources) {
        KeySources.Store keys = sources.keyStore();
        return keys != null && keys.loaded != null
                ? "the KeyStore"
                : sources.certificate().toString();
    }

    private static KeyStore open(KeySources.Store store, Path file, Map<Path, byte[]> files)
            throws IOException, GeneralSecurityException {
        return store.loaded != null
                ? store.loaded
                : KeyStores.parse(bytes(file, files), store.password);
    }

    private static byte[] bytes(Path file, Map<Path, byte[]> files) throws IOException {
        byte[] bytes = files.get(file);
        if (bytes == null) {
            bytes = Files.readAllBytes(file);
            files.put(file, bytes);
        }
        return bytes;
    }

    X509Certificate leaf() {
        return chain.get(0);
    }

    /** Returns when the whole chain becomes valid. */
    Instant notBefore() {
        return Collections.max(validated().map(each -> each.getNotBefore().toInstant()).toList());
    }

    /** Returns the earliest expiry in the chain. */
    Instant notAfter() {
        return Collections.min(validated().map(each -> each.getNotAfter().toInstant()).toList());
    }

    /** Peers do not check the dates of a root, a trusted CA, or the certificates above it. */
    private Stream<X509Certificate> validated() {
        return Stream.concat(
                Stream.of(leaf()),
                chain.stream()
                        .takeWhile(
                                each ->
                                        !isAnchor(each)
                                                && !CertificateChains.isIssuedBy(each, each)));
    }

    private boolean isAnchor(X509Certificate certificate) {
        return trusted.stream()
                .anyMatch(
                        ca ->
                                ca.getSubjectX500Principal()
                                                .equals(certificate.getSubjectX500Principal())
                                        && ca.getPublicKey().equals(certificate.getPublicKey()));
    }

    /** Returns whether the chain leads to one of the host's own CAs, whatever its dates. */
    boolean isAnchored() {
        return chain.stream()
                .anyMatch(
                        each ->
                                isAnchor(each)
                                        || trusted.stream()
                                                .anyMatch(
                                                        ca ->
                                                                CertificateChains.isIssuedBy(
                                                                        each, ca)));
    }

    boolean usesEdDsa() {
        return Stream.concat(chain.stream(), trusted.stream())
                .anyMatch(each -> each.getPublicKey().getAlgorithm().startsWith("Ed"));
    }

    /** Omits the key, which some providers print. */
    @Override
    public String toString() {
        return "KeyMaterial[" + leaf().getSubjectX500Principal() + "]";
    }
}
