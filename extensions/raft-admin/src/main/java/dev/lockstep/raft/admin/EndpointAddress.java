package dev.lockstep.raft.admin;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A host name or IP address with a port. */
record EndpointAddress(String host, int port) {
    private static final Pattern FORMAT =
            Pattern.compile("(?:(?:\\[(.+)]|([\\w.-]+)):)?(\\d{1,5})");

    /** Parses {@code host:port}, or a port on loopback. */
    static EndpointAddress parse(String text) {
        Matcher parts = FORMAT.matcher(text);
        if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65535) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not an address; use PORT, HOST:PORT or [IPV6]:PORT");
        }
        String host = parts.group(1) != null ? parts.group(1) : parts.group(2);
        return new EndpointAddress(
                host == null ? "127.0.0.1" : host, Integer.parseInt(parts.group(3)));
    }

    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
