package dev.lockstep.raft.transport.netty.tls;

import dev.lockstep.raft.node.RaftHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * The credentials of each host's open client ports. The admin endpoint finds them here, because
 * neither it nor the host knows the client servers. Thread-safe.
 */
public final class ClientPorts {
    /** Weak, so that a server that is never closed does not retain its host. */
    private static final Map<RaftHost, List<ClientPortTls>> OPEN = new WeakHashMap<>();

    private ClientPorts() {}

    /** Adds a port, and returns the action that removes it. */
    public static synchronized Runnable add(RaftHost host, ClientPortTls tls) {
        List<ClientPortTls> ports = OPEN.computeIfAbsent(host, unused -> new ArrayList<>());
        ports.add(tls);
        return () -> {
            synchronized (ClientPorts.class) {
                ports.remove(tls);
            }
        };
    }

    public static synchronized List<ClientPortTls> of(RaftHost host) {
        return List.copyOf(OPEN.getOrDefault(host, List.of()));
    }
}
