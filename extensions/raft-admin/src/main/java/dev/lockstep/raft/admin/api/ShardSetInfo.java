package dev.lockstep.raft.admin.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where the shards of a set should be and where they are, according to one node.
 *
 * @param name the set's name
 * @param replicas the number of voters that each shard should have
 * @param version the number of times that the host list has been set; 0 if the node does not know
 *     the set yet, and then the hosts and shards are empty
 * @param current whether the node follows a leader of the directory
 * @param settled whether every group has its wanted members, so that unlisted hosts may be stopped
 * @param hosts the listed hosts, and the others that still have a replica
 * @param shards the shards, by number
 * @param directory the directory's group, whose number is -1
 * @param moves the groups that are not as they should be
 */
public record ShardSetInfo(
        String name,
        int replicas,
        long version,
        boolean current,
        boolean settled,
        List<Host> hosts,
        List<Shard> shards,
        Shard directory,
        List<Move> moves) {
    /** Returns the host list, sorted. */
    public List<String> listedHosts() {
        return hosts.stream().filter(Host::listed).map(Host::node).toList();
    }

    /**
     * A host's share.
     *
     * @param node the host
     * @param zone its zone when the list was set, or an empty string
     * @param listed whether it is in the host list
     * @param connected whether it is the responding node, or connected to it
     * @param wanted the number of shards that it should hold
     * @param replicas the number of shards in which it votes
     * @param leaders the number of shards that it leads
     */
    public record Host(
            String node,
            String zone,
            boolean listed,
            boolean connected,
            int wanted,
            int replicas,
            int leaders) {}

    /**
     * A group's wanted and committed members.
     *
     * @param number the shard's number
     * @param group the name of its group
     * @param wanted the nodes that should vote
     * @param wantedLeader the node that should lead, unless any voter may
     * @param voters the nodes that vote
     * @param learners the other members
     * @param leader the leader, if it is known and connected
     */
    public record Shard(
            int number,
            String group,
            List<String> wanted,
            @Nullable String wantedLeader,
            List<String> voters,
            List<String> learners,
            @Nullable String leader) {}

    /**
     * The work that remains for a group.
     *
     * @param shard the shard's number, or -1 for the directory
     * @param group the name of its group
     * @param from the voters that are to leave
     * @param to the nodes that are to become voters
     * @param reason the name of a {@code ShardStatus.Reason}; later releases may add more
     * @param detail the reason in words
     * @param blocked whether the move cannot continue until something is repaired
     * @param remedy what an operator can do; empty unless it is blocked
     */
    public record Move(
            int shard,
            String group,
            List<String> from,
            List<String> to,
            String reason,
            String detail,
            boolean blocked,
            String remedy) {}
}
