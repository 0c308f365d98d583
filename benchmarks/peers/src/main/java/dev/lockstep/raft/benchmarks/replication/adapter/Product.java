package dev.lockstep.raft.benchmarks.replication.adapter;

import java.util.Locale;
import java.util.Map;

/** The systems that are compared. */
public enum Product {
    LOCKSTEP("Lockstep"),
    JRAFT("SOFAJRaft"),
    RATIS("Ratis"),
    JGROUPS("jgroups-raft"),
    AERON("Aeron Cluster"),
    ETCD("etcd"),
    RELEASE_B7D4F7BC("Lockstep b7d4f7bc"),
    RELEASE_4209F61B("Lockstep 4209f61b");

    private static final String RELEASE_PREFIX = "RELEASE_";
    private static final String NO_SESSIONS = "the adapter has no sessions";
    private static final String ONE_GROUP = "the adapter has one group";

    private final String displayName;

    Product(String displayName) {
        this.displayName = displayName;
    }

    public String displayName() {
        return displayName;
    }

    /** Returns whether this is an earlier release of Lockstep, which runs only on request. */
    public boolean isRelease() {
        return name().startsWith(RELEASE_PREFIX);
    }

    /** Returns whether this is any version of Lockstep. */
    public boolean isLockstep() {
        return this == LOCKSTEP || isRelease();
    }

    /** Starts a node in this process. */
    public Adapter start(NodeConfig config) throws Exception {
        return switch (this) {
            case LOCKSTEP, RELEASE_B7D4F7BC, RELEASE_4209F61B -> new LockstepAdapter(config);
            case JRAFT -> new JRaftAdapter(config);
            case RATIS -> new RatisAdapter(config);
            case JGROUPS -> new JGroupsAdapter(config);
            case AERON -> new AeronAdapter(config);
            case ETCD -> new EtcdAdapter(config);
        };
    }

    /** Returns the features that the adapter lacks, each with the reason. */
    public Map<Feature, String> unsupported() {
        return switch (this) {
            case LOCKSTEP, RELEASE_B7D4F7BC, RELEASE_4209F61B -> Map.of();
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

    /** Returns whether a read waits for a quorum's responses to messages sent after it began. */
    public boolean confirmsEveryRead() {
        return this != RATIS && this != JGROUPS;
    }

    /** Ratis blocks the submitting thread, so one thread cannot keep many writes in flight. */
    public int loadThreads() {
        return this == RATIS ? 8 : 1;
    }

    @Override
    public String toString() {
        return name().replace(RELEASE_PREFIX, "").toLowerCase(Locale.ROOT);
    }
}
