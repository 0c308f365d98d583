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
    ETCD("etcd");

    private final String displayName;

    Product(String displayName) {
        this.displayName = displayName;
    }

    public String displayName() {
        return displayName;
    }

    /** Starts a node in this process. */
    public Adapter start(NodeConfig config) throws Exception {
        return switch (this) {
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
        return switch (this) {
            case LOCKSTEP, ETCD -> Map.of();
            case JRAFT -> Map.of(Feature.TLS, "the adapter does not configure TLS for Bolt");
            case RATIS -> Map.of(Feature.TLS, "the adapter does not configure TLS for gRPC");
            case JGROUPS -> Map.of(Feature.DELAY, "the adapter cannot advertise a proxy's port");
            case AERON ->
                    Map.of(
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
        return name().toLowerCase(Locale.ROOT);
    }
}
