package dev.lockstep.raft.transport.netty;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.spi.PeerResolver;
import java.io.IOException;
import java.util.Collections;
import java.util.Hashtable;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;
import org.jspecify.annotations.Nullable;

/**
 * Resolves peers from the SRV records of one DNS name, such as {@code _raft._tcp.db.example.org}.
 *
 * <p>A record matches a node if its target is the node id, or starts with the node id and a dot,
 * ignoring case. For example, {@code n1.db.example.org} matches {@code n1}, which is how Kubernetes
 * names the pods of a headless service. Among several matches, the lowest priority value wins.
 *
 * <p>Results are not cached. This class is thread-safe and requires the JDK module {@code
 * jdk.naming.dns}.
 */
public final class SrvResolver implements PeerResolver {
    private static final String TYPE = "SRV";

    private final String name;
    private final String servers;

    private SrvResolver(String name, String servers) {
        this.name = name;
        this.servers = servers;
    }

    /**
     * Creates a resolver that queries the system's name servers.
     *
     * @param name the DNS name of the SRV records
     */
    public static SrvResolver of(String name) {
        return new SrvResolver(name, "dns:");
    }

    /**
     * Creates a resolver that queries the given name servers.
     *
     * @param name the DNS name of the SRV records
     * @param servers space-separated URLs, such as {@code dns://10.0.0.1:53}
     */
    public static SrvResolver of(String name, String servers) {
        return new SrvResolver(name, servers);
    }

    @Override
    public @Nullable PeerAddress resolve(NodeId node) throws IOException {
        try {
            Attribute records = lookUp();
            Srv best = null;
            for (Object text :
                    records == null
                            ? Collections.emptyList()
                            : Collections.list(records.getAll())) {
                Srv each = Srv.parse(String.valueOf(text));
                if (each.isOf(node) && (best == null || each.priority < best.priority)) {
                    best = each;
                }
            }
            return best == null ? null : new PeerAddress(node, best.target, best.port);
        } catch (NameNotFoundException e) {
            return null; // no node is registered yet
        } catch (NamingException | IllegalArgumentException e) {
            throw new IOException(query() + " failed: " + e, e);
        }
    }

    /** Explains why {@link #resolve} returned null, as a suffix for a message. */
    String explainAbsence(NodeId node) {
        return " (" + query() + " returned no target named " + node + " or " + node + ".*)";
    }

    private String query() {
        return "the DNS lookup (SRV) of '"
                + name
                + "'"
                + (servers.equals("dns:") ? "" : " at " + servers);
    }

    // JNDI requires a Hashtable. Its DNS provider returns only text and deserializes nothing.
    @SuppressWarnings({"JdkObsolete", "BanJNDI"})
    private @Nullable Attribute lookUp() throws NamingException {
        Hashtable<String, String> environment = new Hashtable<>();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        environment.put(Context.PROVIDER_URL, servers);
        environment.put("com.sun.jndi.dns.timeout.initial", "1000");
        environment.put("com.sun.jndi.dns.timeout.retries", "2");
        InitialDirContext context = new InitialDirContext(environment);
        try {
            return context.getAttributes(name, new String[] {TYPE}).get(TYPE);
        } finally {
            context.close();
        }
    }

    private record Srv(int priority, int port, String target) {
        /** Parses JNDI's format, {@code priority weight port target.} */
        static Srv parse(String text) {
            String[] parts = text.split(" ", 4);
            if (parts.length < 4) {
                throw new IllegalArgumentException("malformed SRV record '" + text + "'");
            }
            String target = parts[3];
            return new Srv(
                    Integer.parseInt(parts[0]),
                    Integer.parseInt(parts[2]),
                    target.endsWith(".") ? target.substring(0, target.length() - 1) : target);
        }

        boolean isOf(NodeId node) {
            String id = node.value();
            return target.equalsIgnoreCase(id)
                    || target.regionMatches(true, 0, id + ".", 0, id.length() + 1);
        }
    }
}
