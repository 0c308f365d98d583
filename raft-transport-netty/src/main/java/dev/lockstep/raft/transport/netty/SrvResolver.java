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
 * Finds peers by the SRV records of one DNS name, such as {@code _raft._tcp.db.example.org}. A
 * record is a node's when its target is the node id or begins with it and a dot: {@code
 * n1.db.example.org} for {@code n1}, as Kubernetes names the pods of a headless service. Of several
 * the one with the lowest priority counts. Needs the JDK's module {@code jdk.naming.dns}.
 */
public final class SrvResolver implements PeerResolver {
    private static final String TYPE = "SRV";

    private final String name;
    private final String servers;

    private SrvResolver(String name, String servers) {
        this.name = name;
        this.servers = servers;
    }

    /** Asks the name servers of this machine, anew at each dial. */
    public static SrvResolver of(String name) {
        return new SrvResolver(name, "dns:");
    }

    /**
     * @param servers as {@code dns://10.0.0.1:53}, several with blanks between them
     */
    public static SrvResolver of(String name, String servers) {
        return new SrvResolver(name, servers);
    }

    @Override
    public @Nullable PeerAddress resolve(NodeId node) throws IOException {
        try {
            Attribute records = ask();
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
            return null; // nobody is registered yet
        } catch (NamingException | IllegalArgumentException e) {
            throw new IOException(query() + " failed: " + e, e);
        }
    }

    /** Explains why a resolver returned null, as a suffix for a message; empty if unknown. */
    static String explainAbsence(PeerResolver resolver, NodeId node) {
        return resolver instanceof SrvResolver srv
                ? " (" + srv.query() + " returned no target named " + node + " or " + node + ".*)"
                : "";
    }

    private String query() {
        return "the DNS lookup (SRV) of '"
                + name
                + "'"
                + (servers.equals("dns:") ? "" : " at " + servers);
    }

    // JNDI wants a Hashtable; its DNS provider gives texts only, and deserializes nothing.
    @SuppressWarnings({"JdkObsolete", "BanJNDI"})
    private @Nullable Attribute ask() throws NamingException {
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
        /** Reads {@code priority weight port target.}, which is how JNDI gives it. */
        static Srv parse(String text) {
            String[] parts = text.split(" ", 4);
            if (parts.length < 4) {
                throw new IllegalArgumentException("'" + text + "'");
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
