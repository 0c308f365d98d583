package dev.lockstep.raft.transport.netty;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.concurrent.atomic.AtomicLong;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Issues certificates to the nodes of a test, into files as operators have them. */
public final class TestAuthority {
    private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, new byte[] {'\n'});
    private static final AtomicLong SERIAL = new AtomicLong(1);

    private final X500Name name;
    private final KeyPair keys = keys();
    private final Path folder;

    public TestAuthority(Path folder, String name) throws Exception {
        this.folder = Files.createDirectories(folder);
        this.name = new X500Name("CN=" + name);
        X509v3CertificateBuilder own = certificate(this.name, keys, Duration.ofDays(60));
        own.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
        write("ca.crt", "CERTIFICATE", sign(own));
    }

    /** For that node, with its id as a DNS name. */
    public TlsOptions issue(String node) throws Exception {
        return issue(node, GeneralName.dNSName, node, Duration.ofDays(30));
    }

    /**
     * @param rest until the certificate ends; negative for one that has
     */
    TlsOptions issue(String files, int nameType, String alternativeName, Duration rest)
            throws Exception {
        KeyPair pair = keys();
        X509v3CertificateBuilder leaf = certificate(new X500Name("CN=" + files), pair, rest);
        leaf.addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(nameType, alternativeName)));
        // The key first: who reads in between finds a pair that doesn't fit, and reads again.
        write(files + ".key", "PRIVATE KEY", pair.getPrivate().getEncoded());
        write(files + ".crt", "CERTIFICATE", sign(leaf));
        return options(files);
    }

    TlsOptions options(String files) {
        return TlsOptions.of(
                folder.resolve(files + ".crt"), folder.resolve(files + ".key"), certificate());
    }

    /** Of the authority itself. */
    Path certificate() {
        return folder.resolve("ca.crt");
    }

    private X509v3CertificateBuilder certificate(X500Name subject, KeyPair pair, Duration rest) {
        Instant end = Instant.now().plus(rest);
        return new JcaX509v3CertificateBuilder(
                name,
                BigInteger.valueOf(SERIAL.getAndIncrement()),
                Date.from(end.minus(Duration.ofDays(90))),
                Date.from(end),
                subject,
                pair.getPublic());
    }

    private byte[] sign(X509v3CertificateBuilder certificate)
            throws IOException, OperatorCreationException {
        return certificate
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()))
                .getEncoded();
    }

    private void write(String file, String what, byte[] encoded) throws IOException {
        Path unfinished = folder.resolve(file + ".new");
        Files.writeString(
                unfinished,
                "-----BEGIN "
                        + what
                        + "-----\n"
                        + LINES.encodeToString(encoded)
                        + "\n-----END "
                        + what
                        + "-----\n");
        Files.move(unfinished, folder.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }

    private static KeyPair keys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }
}
