package dev.lockstep.raft.client.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.regex.Pattern;

/** A host name or IP address, and a port. */
public record Address(String host, int port) {
    private static final Pattern FORMAT =
            Pattern.compile("(\\[[^\\]\\s]+]|[^\\s:=,/\\[\\]]+):\\d{1,5}");

    /** Parses {@code host:port}, with an IPv6 address in brackets. The port may be 0. */
    public static Address parse(String text) {
        String address = text.strip();
        int colon = address.lastIndexOf(':');
        if (!FORMAT.matcher(address).matches()
                || Integer.parseInt(address.substring(colon + 1)) > 65_535) {
            throw new IllegalArgumentException(
                    "an address is written as host:port, with a port up to 65535, not '"
                            + text
                            + "'");
        }
        return new Address(
                address.substring(0, colon).replace("[", "").replace("]", ""),
                Integer.parseInt(address.substring(colon + 1)));
    }

    /** Looks up the host, which may block. */
    public InetSocketAddress resolve() throws IOException {
        InetSocketAddress resolved = new InetSocketAddress(host, port);
        if (resolved.isUnresolved()) {
            throw new IOException("the host name " + host + " cannot be resolved");
        }
        return resolved;
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
