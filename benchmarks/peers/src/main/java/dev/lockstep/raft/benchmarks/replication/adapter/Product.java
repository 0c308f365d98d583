package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A system that is compared.
 *
 * @param commit the commit of an earlier version of Lockstep, otherwise null
 */
public record Product(Library library, @Nullable String commit) {
    public static final Product LOCKSTEP = new Product(Library.LOCKSTEP, null);
    public static final Product AERON = new Product(Library.AERON, null);
    public static final Product ETCD = new Product(Library.ETCD, null);

    private static final Pattern COMMIT = Pattern.compile("[0-9a-f]{7,40}");
    private static final String NO_SESSIONS = "the adapter has no sessions";
    private static final String ONE_GROUP = "the adapter has one group";

    /** The implementations that have an adapter. */
    public enum Library {
        LOCKSTEP("Lockstep"),
        JRAFT("SOFAJRaft"),
        RATIS("Ratis"),
        JGROUPS("jgroups-raft"),
        AERON("Aeron Cluster"),
        ETCD("etcd");

        private final String displayName;

        Library(String displayName) {
            this.displayName = displayName;
        }
    }

    /** Returns the current version of each library. */
    public static List<Product> defaults() {
        return Stream.of(Library.values()).map(library -> new Product(library, null)).toList();
    }

    /** Returns the system with this name or commit hash, if there is one. */
    public static Optional<Product> named(String name) {
        return COMMIT.matcher(name).matches()
                ? Optional.of(new Product(Library.LOCKSTEP, name))
                : defaults().stream()
                        .filter(product -> product.toString().equalsIgnoreCase(name))
                        .findFirst();
    }

    public String displayName() {
        return library.displayName + (commit == null ? "" : " " + commit);
    }

    /** Returns whether this is an earlier version of Lockstep, which runs only on request. */
    public boolean isRelease() {
        return commit != null;
    }

    /** Returns whether this is any version of Lockstep. */
    public boolean isLockstep() {
        return library == Library.LOCKSTEP;
    }

    /** Starts a node in this process. */
    public Adapter start(NodeConfig config) throws Exception {
        return switch (library) {
            case LOCKSTEP -> new LockstepAdapter(config);
            case JRAFT -> new JRaftAdapter(config);
            case RATIS -> new RatisAdapter(config);
            case JGROUPS -> new JGroupsAdapter(config);
            case AERON -> new AeronAdapter(config);
            case ETCD -> new EtcdAdapter(config);
        };
    }

    /** Returns the features that the adapter lacks, each with the reason. */
    public Map<Feature, String> unsupported() {
        return switch (library) {
            case LOCKSTEP -> Map.of();
            case ETCD -> Map.of(Feature.SESSIONS, NO_SESSIONS, Feature.GROUPS, ONE_GROUP);
            case JRAFT ->
                    Map.of(
                            Feature.SESSIONS,
                            NO_SESSIONS,
                            Feature.TLS,
                            "the adapter does not configure TLS for Bolt");
            case RATIS ->
                    Map.of(
                            Feature.SESSIONS,
                            NO_SESSIONS,
                            Feature.TLS,
                            "the adapter does not configure TLS for gRPC");
            case JGROUPS ->
                    Map.of(
                            Feature.SESSIONS,
                            NO_SESSIONS,
                            Feature.GROUPS,
                            ONE_GROUP,
                            Feature.DELAY,
                            "the adapter cannot advertise a proxy's port");
            case AERON ->
                    Map.of(
                            Feature.SESSIONS, NO_SESSIONS,
                            Feature.GROUPS, ONE_GROUP,
                            Feature.FORWARDING, "the adapter's client runs only beside the leader",
                            Feature.READS, "the adapter can reach the service only through the log",
                            Feature.TLS, "Aeron uses UDP, without TLS",
                            Feature.DELAY, "Aeron uses UDP, and the delay proxy forwards TCP");
        };
    }

    /** Returns whether the adapter can keep its state in RocksDB. */
    public boolean hasRocksDbStore() {
        return isLockstep() || library == Library.JRAFT;
    }

    /** Returns whether a read waits for a quorum's responses to messages sent after it began. */
    public boolean confirmsEveryRead() {
        return library != Library.RATIS && library != Library.JGROUPS;
    }

    /** Ratis blocks the submitting thread, so one thread cannot keep many writes in flight. */
    public int loadThreads() {
        return library == Library.RATIS ? 8 : 1;
    }

    @Override
    public String toString() {
        return commit == null ? library.name().toLowerCase(Locale.ROOT) : commit;
    }
}
