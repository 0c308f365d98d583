package dev.lockstep.raft.transport.netty;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A certificate and its keys, for building chains in memory. */
public record TestCertificate(KeyPair keys, X509Certificate certificate) {
    public static TestCertificate root(String name, String algorithm) throws Exception {
        return create(null, name, algorithm, 100, true);
    }

    public TestCertificate intermediate(int days) throws Exception {
        return create(this, "intermediate", "EC", days, true);
    }

    /** Issues another certificate for the name and the key of an intermediate. */
    public X509Certificate reissue(TestCertificate intermediate) throws Exception {
        return create(this, intermediate.keys, "intermediate", 100, true).certificate;
    }

    public TestCertificate issue(String node, String algorithm, KeyPurposeId... usages)
            throws Exception {
        return create(this, node, algorithm, 30, false, usages);
    }

    private static TestCertificate create(
            TestCertificate issuer,
            String name,
            String algorithm,
            int days,
            boolean ca,
            KeyPurposeId... usages)
            throws Exception {
        return create(
                issuer,
                KeyPairGenerator.getInstance(algorithm).generateKeyPair(),
                name,
                days,
                ca,
                usages);
    }

    private static TestCertificate create(
            TestCertificate issuer,
            KeyPair keys,
            String name,
            int days,
            boolean ca,
            KeyPurposeId... usages)
            throws Exception {
        X500Name subject = new X500Name("CN=" + name);
        Instant end = Instant.now().plus(Duration.ofDays(days));
        var builder =
                new JcaX509v3CertificateBuilder(
                        issuer == null
                                ? subject
                                : new X500Name(
                                        issuer.certificate.getSubjectX500Principal().getName()),
                        BigInteger.ONE,
                        Date.from(end.minus(Duration.ofDays(200))),
                        Date.from(end),
                        subject,
                        keys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(ca));
        builder.addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(
                        Stream.of(name.split(" "))
                                .map(each -> new GeneralName(GeneralName.dNSName, each))
                                .toArray(GeneralName[]::new)));
        if (usages.length > 0) {
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages));
        }
        PrivateKey signer = (issuer == null ? keys : issuer.keys).getPrivate();
        String signature = signer.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "Ed25519";
        return new TestCertificate(
                keys,
                new JcaX509CertificateConverter()
                        .getCertificate(
                                builder.build(
                                        new JcaContentSignerBuilder(signature).build(signer))));
    }

    public String pem() throws Exception {
        return block("CERTIFICATE", certificate.getEncoded());
    }

    public String keyPem() {
        return block("PRIVATE KEY", keys.getPrivate().getEncoded());
    }

    /** Returns the key as PKCS#1 or SEC1. */
    public String traditionalKeyPem() {
        PrivateKey key = keys.getPrivate();
        return block(
                key.getAlgorithm() + " PRIVATE KEY",
                PrivateKeyInfo.getInstance(key.getEncoded()).getPrivateKey().getOctets());
    }

    public static String block(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }
}
