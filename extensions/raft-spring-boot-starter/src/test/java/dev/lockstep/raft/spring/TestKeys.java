package dev.lockstep.raft.spring;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Writes certificates with their keys as PEM files. */
final class TestKeys {
    private final Map<String, KeyPair> keys = new HashMap<>();
    private final Path directory;

    TestKeys(Path directory) {
        this.directory = directory;
    }

    /** Writes a certificate, with its key unless it is a CA's. */
    Path issue(String name, String issuer) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair pair = generator.generateKeyPair();
        keys.put(name, pair);
        boolean ca = name.equals(issuer);
        Instant now = Instant.now();
        byte[] certificate =
                new JcaX509v3CertificateBuilder(
                                new X500Name("CN=" + issuer),
                                BigInteger.valueOf(keys.size()),
                                Date.from(now.minusSeconds(60)),
                                Date.from(now.plus(Duration.ofDays(90))),
                                new X500Name("CN=" + name),
                                pair.getPublic())
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(ca))
                        .addExtension(
                                Extension.subjectAlternativeName,
                                false,
                                new GeneralNames(new GeneralName(GeneralName.dNSName, name)))
                        .build(
                                new JcaContentSignerBuilder("SHA256withECDSA")
                                        .build(keys.get(issuer).getPrivate()))
                        .getEncoded();
        return Files.writeString(
                directory.resolve(name + ".pem"),
                pem("CERTIFICATE", certificate)
                        + (ca ? "" : pem("PRIVATE KEY", pair.getPrivate().getEncoded())));
    }

    private static String pem(String label, byte[] der) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(der), label);
    }
}
