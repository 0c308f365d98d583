package dev.lockstep.raft.model;

import java.util.List;

/**
 * The network address of a node. The host name is resolved for each connection and is never used as
 * the node's identity.
 *
 * @param node the node
 * @param host a host name or IP address; brackets around an IPv6 address are removed
 * @param port the port, from 1 to 65535
 */
public record PeerAddress(NodeId node, String host, int port) {
    public PeerAddress {
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        if (host.isBlank()) {
            throw new IllegalArgumentException("the address of " + node + " has no host");
        }
        if (port < 1 || port > 65_535) {
            throw new IllegalArgumentException(
                    "the port of " + node + " must be 1 to 65535: " + port);
        }
    }

    /**
     * Parses {@code node=host:port}. Write an IPv6 address in brackets.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static PeerAddress parse(String text) {
        int equals = text.indexOf('=');
        int colon = text.lastIndexOf(':');
        if (equals < 1 || colon <= equals) {
            throw new IllegalArgumentException(
                    "a peer is written as node=host:port, not '" + text + "'");
        }
        if (text.indexOf('=', equals + 1) >= 0 || text.indexOf(',') >= 0) {
            throw new IllegalArgumentException(
                    "expected one peer as node=host:port, not '"
                            + text
                            + "'; in a list, separate peers with commas");
        }
        try {
            return new PeerAddress(
                    NodeId.of(text.substring(0, equals).trim()),
                    text.substring(equals + 1, colon).trim(),
                    Integer.parseInt(text.substring(colon + 1).trim()));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("the port in '" + text + "' is not a number", e);
        }
    }

    /**
     * Parses peers separated by commas or line breaks, such as {@code n1=a:1, n2=b:2}. Blank items
     * are skipped.
     *
     * @throws IllegalArgumentException if {@link #parse} refuses an item
     */
    public static List<PeerAddress> parseList(String text) {
        return text.replace(',', '\n')
                .lines()
                .filter(item -> !item.isBlank())
                .map(PeerAddress::parse)
                .toList();
    }

    @Override
    public String toString() {
        String shown = LogText.escape(host);
        return node + "=" + (host.indexOf(':') >= 0 ? "[" + shown + "]" : shown) + ":" + port;
    }
}
