package dev.lockstep.raft.client.wire;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A host name or IP address, and a port.
 *
 * @param ip one of the name's IP addresses, or null if the name is to be looked up
 * @param dial distinguishes further connections to the address, which a load balancer may send to
 *     other hosts. It is 0 for the first, and never on the wire
 */
public record Address(String host, int port, @Nullable InetAddress ip, long dial) {
    private static final Pattern FORMAT =
            Pattern.compile("(\\[[^\\]\\s]+]|[^\\s:=,/\\[\\]]+):\\d{1,5}");

    public Address(String host, int port) {
        this(host, port, null);
    }

    public Address(String host, int port, @Nullable InetAddress ip) {
        this(host, port, ip, 0);
    }

    public Address firstDial() {
        return dial == 0 ? this : new Address(host, port, ip);
    }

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

    /** Looks up the host's first IP address, which may block. */
    public InetSocketAddress resolve() throws IOException {
        return new InetSocketAddress(resolveAll().get(0), port);
    }

    /** Looks up all of the host's IP addresses, which may block. There is at least one. */
    public List<InetAddress> resolveAll() throws IOException {
        try {
            return ip != null ? List.of(ip) : List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            throw new IOException("the host name " + host + " cannot be resolved", e);
        }
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host)
                + ":"
                + port
                + (ip == null ? "" : " (" + ip.getHostAddress() + ")");
    }
}
