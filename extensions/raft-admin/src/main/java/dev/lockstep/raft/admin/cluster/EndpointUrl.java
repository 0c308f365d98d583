package dev.lockstep.raft.admin.cluster;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.URI;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The host and port of an endpoint's URL. {@link URI} reports neither if the name has an
 * underscore, as the names of containers often do.
 *
 * @param port the port, or -1 if the URL has none
 */
public record EndpointUrl(String host, int port) {
    private static final Pattern AUTHORITY = Pattern.compile("([\\w.-]+)(?::(\\d{1,5}))?");

    /** Returns whether a host is an address such as 0.0.0.0, which names no machine. */
    public static boolean isWildcard(String host) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        return address != null && address.isAnyLocalAddress();
    }

    /** Returns null unless the authority is just a host with an optional, valid port. */
    public static @Nullable EndpointUrl of(URI uri) {
        String host = uri.getHost();
        int port = uri.getPort();
        if (host == null && uri.getRawAuthority() != null) {
            Matcher parts = AUTHORITY.matcher(uri.getRawAuthority());
            if (parts.matches() && parts.group(1).contains("_")) {
                host = parts.group(1);
                port = parts.group(2) == null ? -1 : Integer.parseInt(parts.group(2));
            }
        }
        return host == null || uri.getUserInfo() != null || port == 0 || port > 65535
                ? null
                : new EndpointUrl(host, port);
    }
}
