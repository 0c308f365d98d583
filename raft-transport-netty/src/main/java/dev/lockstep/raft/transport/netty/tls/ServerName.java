package dev.lockstep.raft.transport.netty.tls;

import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/** The server name (SNI) of an outbound TLS connection, by which a proxy may route it. */
public final class ServerName {
    private static final int MAX_LENGTH = 253;

    /** An IPv4 address in any notation. No top-level domain is a number. */
    private static final Pattern NUMERIC = Pattern.compile("(.*\\.)?\\d+");

    private ServerName() {}

    /**
     * Makes a client's engine send the host's name, unless it is an IP address or a name that TLS
     * does not allow, which a server would refuse. Creating the engine for that host instead would
     * let it resume sessions, and so skip certificate validation.
     */
    public static void send(SSLEngine engine, String host) {
        String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
        if (name.length() > MAX_LENGTH || NUMERIC.matcher(name).matches()) {
            return;
        }
        SNIHostName serverName;
        try {
            serverName = new SNIHostName(name);
        } catch (IllegalArgumentException notAllowed) {
            return; // an IPv6 address, an underscore or a label of more than 63 characters
        }
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setServerNames(List.of(serverName));
        engine.setSSLParameters(parameters);
    }
}
