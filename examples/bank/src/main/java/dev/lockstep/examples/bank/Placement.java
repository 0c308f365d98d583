package dev.lockstep.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.lockstep.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;

/** Assigns accounts to shards by consistent hashing, and each shard to three of five hosts. */
final class Placement {
    /** The cluster's name, unless a host's directory has a file {@code cluster} with another. */
    static final String CLUSTER = "bank-2";

    /** Another list moves no data, and can found an empty twin of a shard. See raft-shards. */
    static final List<String> HOSTS = List.of("n1", "n2", "n3", "n4", "n5");

    static final List<String> SHARDS =
            List.of("shard-1", "shard-2", "shard-3", "shard-4", "shard-5");
    private static final int REPLICAS = 3;
    private static final int POINTS_PER_SHARD = 256;

    private final NavigableMap<Long, String> ring = new TreeMap<>();

    Placement(List<String> shards) {
        for (String shard : shards) {
            for (int point = 0; point < POINTS_PER_SHARD; point++) {
                ring.put(hash(shard + "#" + point), shard);
            }
        }
    }

    String shardOf(String account) {
        Map.Entry<Long, String> next = ring.ceilingEntry(hash(account));
        return (next != null ? next : ring.firstEntry()).getValue();
    }

    static List<NodeId> hostsOf(String shard) {
        int first = SHARDS.indexOf(shard);
        return IntStream.range(first, first + REPLICAS)
                .mapToObj(i -> NodeId.of(HOSTS.get(i % HOSTS.size())))
                .toList();
    }

    /** Uses MD5, because {@link String#hashCode} puts similar names next to each other. */
    private static long hash(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(UTF_8)).getMostSignificantBits();
    }
}
