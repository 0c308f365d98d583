package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Implements {@link CertificateNaming#listedHosts}. */
record ListedHosts(Map<String, NodeId> nodesByHost) implements CertificateNaming {
    private static final Set<Integer> DNS_NAME_OR_IP_ADDRESS = Set.of(2, 7); // RFC 5280

    static ListedHosts of(List<PeerAddress> peers) {
        Map<String, NodeId> nodes = new HashMap<>();
        for (PeerAddress peer : peers) {
            NodeId other = nodes.put(canonical(peer.host()), peer.node());
            if (other != null && !other.equals(peer.node())) {
                throw new IllegalArgumentException(
                        "%s and %s share the host %s, so each could pose as the other. Give each node its own host name"
                                .formatted(other, peer.node(), peer.host()));
            }
        }
        return new ListedHosts(Map.copyOf(nodes));
    }

    @Override
    public boolean isOf(X509Certificate certificate, ClusterId cluster, NodeId node) {
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException malformed) {
            return false;
        }
        return names != null
                && names.stream()
                        .filter(name -> DNS_NAME_OR_IP_ADDRESS.contains((Integer) name.getFirst()))
                        .map(name -> nodesByHost.get(canonical(name.get(1).toString())))
                        .filter(Objects::nonNull)
                        .collect(Collectors.toSet())
                        .equals(Set.of(node));
    }

    private static String canonical(String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address != null
                ? NetUtil.bytesToIpAddress(address)
                : host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    }
}
