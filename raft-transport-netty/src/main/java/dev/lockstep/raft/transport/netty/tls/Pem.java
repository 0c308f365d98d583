package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.runtime.options.TextFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses PEM certificates and keys. Ignores text outside the blocks and blocks of other types. */
final class Pem {
    /** Also finds a certificate's boundary with other dashes or spaces, which has no groups. */
    private static final Pattern BOUNDARY =
            Pattern.compile("-----(BEGIN|END) ([A-Z0-9 .#]+)-----|BEGIN[\\h\\v]+CERTIFICATE");

    /** What indentation and concatenated files leave before a BEGIN on its line. */
    private static final Pattern BLANK = Pattern.compile("(.*-----)?[\\h\\uFEFF]*");

    private static final Pattern COMMENT = Pattern.compile("[\\h\\uFEFF]*#");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {2, 1, 0};

    private Pem() {}

    /** Returns the file's certificates, at least one. Also reads DER and PKCS#7. */
    static List<X509Certificate> certificates(byte[] file) throws GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<Certificate> all = new ArrayList<>();
        String none =
                "it holds no certificate (BEGIN CERTIFICATE). If it is a PKCS#12 or JKS file,"
                        + " configure it as a key store or trust store";
        if (isDer(file)) {
            try {
                all.addAll(factory.generateCertificates(new ByteArrayInputStream(file)));
            } catch (CertificateException e) {
                throw new CertificateException(none, e);
            }
        } else {
            for (Block block : blocks(file, ".*CERTIFICATE|PKCS.*|CMS")) {
                all.addAll(factory.generateCertificates(new ByteArrayInputStream(block.decode())));
            }
        }
        if (all.isEmpty()) {
            throw new CertificateException(none);
        }
        return all.stream().map(X509Certificate.class::cast).toList();
    }

    /** A certificate is a sequence with a length in the long form, which starts no UTF-8 text. */
    private static boolean isDer(byte[] file) {
        return file.length > 1 && file[0] == SEQUENCE && file[1] < 0;
    }

    /** Returns the file's key with the public key of the certificate that it belongs to. */
    static KeyPair keyPair(byte[] file, List<X509Certificate> certificates)
            throws GeneralSecurityException {
        List<Block> all = blocks(file, "(RSA |EC |ENCRYPTED )?PRIVATE KEY");
        List<Block> keys = all.stream().filter(block -> !block.isEncrypted()).toList();
        if (keys.isEmpty()) {
            throw new GeneralSecurityException(
                    (all.isEmpty()
                                    ? "it holds no PKCS#8, PKCS#1 or SEC1 private key in PEM. Convert it"
                                    : "its key is encrypted. Use a PKCS#12 file, or decrypt it")
                            + " with: openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW");
        }
        // With several keys, only the order of the certificates can tell which one is meant.
        for (X509Certificate certificate :
                keys.size() == 1 ? certificates : certificates.subList(0, 1)) {
            PublicKey publicKey = certificate.getPublicKey();
            for (Block block : keys) {
                byte[] pkcs8 =
                        block.label.equals("PRIVATE KEY")
                                ? block.decode()
                                : toPkcs8(block.decode(), publicKey);
                PrivateKey key = parseKey(pkcs8, publicKey.getAlgorithm());
                if (key != null && CertificateChains.isPair(key, publicKey)) {
                    return new KeyPair(publicKey, key);
                }
            }
        }
        throw new GeneralSecurityException(
                keys.size() == 1
                        ? CertificateChains.KEY_MISMATCH
                        : "it holds "
                                + keys.size()
                                + " private keys, and none belongs to the first certificate."
                                + " Keep only this node's key in it");
    }

    private static @Nullable PrivateKey parseKey(byte[] pkcs8, String algorithm) {
        try {
            return KeyFactory.getInstance(algorithm)
                    .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException e) {
            return null; // a chain may mix algorithms
        }
    }

    /**
     * Wraps a PKCS#1 or SEC1 key as PKCS#8: {@code SEQUENCE {0, AlgorithmIdentifier, OCTET
     * STRING}}. The identifier, which includes the curve, is the first element of the encoded
     * public key.
     */
    private static byte[] toPkcs8(byte[] key, PublicKey publicKey) {
        ByteBuffer encoded = ByteBuffer.wrap(publicKey.getEncoded());
        readHeader(encoded);
        byte[] algorithm = new byte[readHeader(encoded)];
        encoded.get(algorithm);
        return der(SEQUENCE, VERSION_0, der(SEQUENCE, algorithm), der(OCTET_STRING, key));
    }

    /** Consumes a DER tag and length, and returns the length. */
    private static int readHeader(ByteBuffer der) {
        der.get();
        int first = der.get();
        if (first >= 0) {
            return first;
        }
        int length = 0;
        for (int i = 0; i < (first & 0x7f); i++) {
            length = (length << 8) | (der.get() & 0xff);
        }
        return length;
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Stream.of(parts).mapToInt(part -> part.length).sum();
        var out = new ByteArrayOutputStream();
        out.write(tag);
        if (length < 0x80) {
            out.write(length);
        } else {
            int lengthBytes = Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
            out.write(0x80 | lengthBytes);
            for (int i = lengthBytes - 1; i >= 0; i--) {
                out.write(length >>> (8 * i));
            }
        }
        Stream.of(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }

    private static List<Block> blocks(byte[] file, String labelRegex)
            throws GeneralSecurityException {
        String text;
        try {
            text = TextFile.decode(file);
        } catch (CharacterCodingException e) {
            throw new GeneralSecurityException(
                    "it is not PEM in UTF-8. If it is text, save it as UTF-8. Configure a PKCS#12 or"
                            + " JKS file as a key store or trust store, and convert a key in DER"
                            + " with: openssl pkcs8 -topk8 -nocrypt -inform DER -in OLD -out NEW",
                    e);
        }
        List<Block> blocks = new ArrayList<>();
        Matcher boundary = BOUNDARY.matcher(text);
        while (boundary.find()) {
            String label = Objects.requireNonNullElse(boundary.group(2), "CERTIFICATE");
            if (!label.matches(labelRegex)) {
                continue;
            }
            if (!"BEGIN".equals(boundary.group(1))) {
                if (COMMENT.matcher(lineBefore(text, boundary.start())).lookingAt()) {
                    continue;
                }
                throw new GeneralSecurityException(
                        "a "
                                + label
                                + " block has no intact BEGIN line. Restore or delete the block");
            }
            MatchResult begin = boundary.toMatchResult();
            if (!boundary.find() || !boundary.group().equals("-----END " + label + "-----")) {
                throw new GeneralSecurityException(
                        "it is truncated: a " + label + " block has no END line");
            }
            if (label.endsWith("KEY") || isEnabled(text, begin.start(), boundary.start())) {
                blocks.add(new Block(label, text.substring(begin.end(), boundary.start())));
            }
        }
        return blocks;
    }

    /** A CA that an operator has disabled must not be trusted, and no other may be skipped. */
    private static boolean isEnabled(String text, int begin, int end)
            throws GeneralSecurityException {
        String prefix = lineBefore(text, begin);
        boolean isComment = COMMENT.matcher(prefix).lookingAt();
        if (isComment && COMMENT.matcher(lineBefore(text, end)).lookingAt()) {
            return false;
        }
        if (!isComment && BLANK.matcher(prefix).matches()) {
            return true;
        }
        throw new GeneralSecurityException(
                "line "
                        + text.substring(0, begin).lines().count()
                        + " has text before BEGIN. To use that certificate, start it on a line of its"
                        + " own. To disable it, delete it or start each of its lines with #");
    }

    private static String lineBefore(String text, int position) {
        int lineBreak =
                Math.max(text.lastIndexOf('\n', position), text.lastIndexOf('\r', position));
        return text.substring(lineBreak + 1, position);
    }

    private record Block(String label, String body) {
        boolean isEncrypted() {
            return label.startsWith("ENCRYPTED") || body.contains("DEK-Info:");
        }

        byte[] decode() throws GeneralSecurityException {
            try {
                return Base64.getMimeDecoder().decode(body);
            } catch (IllegalArgumentException e) {
                throw new GeneralSecurityException("its " + label + " block isn't Base64", e);
            }
        }
    }
}
