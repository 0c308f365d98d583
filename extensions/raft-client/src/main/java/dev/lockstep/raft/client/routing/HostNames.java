package dev.lockstep.raft.client.routing;

import io.netty.util.NetUtil;
import java.net.IDN;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * Matches a dialled host against a certificate's alternative names, by the rules of RFC 9525. The
 * JDK's own check cannot be used: it fails the handshake, before the host has named its node.
 */
final class HostNames {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private HostNames() {}

    static boolean isValidFor(X509Certificate certificate, String host) {
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException malformed) {
            return false;
        }
        return names != null
                && names.stream()
                        .anyMatch(
                                name ->
                                        (name.get(0).equals(DNS_NAME)
                                                        && matchesName((String) name.get(1), host))
                                                || (name.get(0).equals(IP_ADDRESS)
                                                        && matchesIp((String) name.get(1), host)));
    }

    static boolean matchesIp(String certified, String host) {
        byte[] dialled = NetUtil.createByteArrayFromIpAddressString(host);
        return dialled != null
                && Arrays.equals(dialled, NetUtil.createByteArrayFromIpAddressString(certified));
    }

    /** A wildcard is the whole first label, matches one label, and needs two more behind it. */
    static boolean matchesName(String certified, String host) {
        if (NetUtil.createByteArrayFromIpAddressString(host) != null) {
            return certified.equals(host);
        }
        String pattern = normalize(certified);
        String name;
        try {
            name = normalize(IDN.toASCII(host));
        } catch (IllegalArgumentException invalidName) {
            return false;
        }
        if (!pattern.startsWith("*.")) {
            return pattern.equals(name);
        }
        int dot = name.indexOf('.');
        return dot > 0
                && pattern.indexOf('.', 2) > 0
                && pattern.substring(1).equals(name.substring(dot));
    }

    private static String normalize(String name) {
        return (name.endsWith(".") ? name.substring(0, name.length() - 1) : name)
                .toLowerCase(Locale.ROOT);
    }
}
