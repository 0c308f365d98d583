package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where the shards of a set should be and where they are, according to one host's copy of the
 * directory. Immutable.
 *
 * @param name the name of the set
 * @param replicas the number of voters that each shard should have
 * @param version the number of times that the host list has been set, including at creation; 0 if
 *     this host does not know the set yet, and then the hosts and shards are empty
 * @param current whether this host's copy follows a leader of the directory
 * @param hosts the listed hosts, and the others that still have a replica; sorted by name
 * @param shards the shards, by number
 * @param directory the directory's own group, whose number is -1
 * @param moves the groups that are not as they should be, each with the reason
 */
public record ShardStatus(
        String name,
        int replicas,
        long version,
        boolean current,
        List<Host> hosts,
        List<Shard> shards,
        Shard directory,
        List<Move> moves) {
    /** Copies the lists. */
    public ShardStatus {
        hosts = List.copyOf(hosts);
        shards = List.copyOf(shards);
        moves = List.copyOf(moves);
    }

    /**
     * Returns whether every group has its wanted members and a quorum, so that unlisted hosts may
     * be stopped.
     */
    public boolean isSettled() {
        return current && version > 0 && moves.isEmpty();
    }

    /**
     * A host's share.
     *
     * @param node the host
     * @param zone its zone when the list was set, or an empty string
     * @param listed whether it is in the host list
     * @param connected whether it is this host, or connected to it
     * @param wanted the number of shards that it should hold
     * @param replicas the number of shards in which it votes
     * @param leaders the number of shards that it leads
     */
    public record Host(
            NodeId node,
            String zone,
            boolean listed,
            boolean connected,
            int wanted,
            int replicas,
            int leaders) {}

    /**
     * A group's wanted members, and the committed ones that its leader last reported.
     *
     * @param number the shard's number
     * @param group the name of its group
     * @param wanted the nodes that should vote
     * @param wantedLeader the node that should lead, or {@code null} if any voter may
     * @param voters the nodes that vote; empty until the group has been founded
     * @param learners the other members
     * @param leader the leader, or {@code null} if none is known or its host is not connected
     */
    public record Shard(
            int number,
            String group,
            List<NodeId> wanted,
            @Nullable NodeId wantedLeader,
            List<NodeId> voters,
            List<NodeId> learners,
            @Nullable NodeId leader) {}

    /**
     * The work that remains for a group.
     *
     * @param shard the shard's number, or -1 for the directory
     * @param group the name of its group
     * @param from the voters that are to leave
     * @param to the nodes that are to become voters. Both lists are empty if the members are right
     *     by name, but one of them is not confirmed to have the data
     * @param reason why the move is not finished
     * @param detail the reason in words, with the hosts concerned
     */
    public record Move(
            int shard,
            String group,
            List<NodeId> from,
            List<NodeId> to,
            Reason reason,
            String detail) {}

    /**
     * The progress of a snapshot that a host is receiving, about an election timeout ago.
     *
     * @param shard the shard's number
     * @param group the name of its group
     * @param to the receiving host
     * @param transferredBytes the bytes that the host has stored
     * @param totalBytes the size of the snapshot
     */
    public record Copy(
            int shard, String group, NodeId to, long transferredBytes, long totalBytes) {}

    /** The reasons why a move is not finished. Later releases may add more. */
    public enum Reason {
        /** It waits for its turn, because a host receives one replica at a time. */
        QUEUED(""),
        /** A replica is catching up, or the members are being changed. */
        COPYING(""),
        /** A wanted host is not connected to the leader, or does not run the set. */
        HOST_DOWN("Start the host and check its peers, or set a host list without it."),
        /** A wanted host runs with another directory than when the list was set. */
        DISK_LOST(
                "If the host's data is gone for good, set the host list again. Otherwise restart it with its data."),
        /**
         * A wanted host cannot store or run its replica, or the group refused a membership change.
         */
        REFUSED(
                "If this lasts, check the findings of the group's present and wanted"
                        + " hosts. A halted replica may need 'lockstep reset NODE --group GROUP',"
                        + " or 'lockstep storage drop-group DIRECTORY --group GROUP' if it has"
                        + " another history than its group. The former host list undoes a move."),
        /** The group has no known leader. */
        NO_LEADER(
                "If this outlasts an election, start a majority of the group's voters. If"
                        + " they are gone for good, recover the group."
                        + " Use 'lockstep storage recover-group DIRECTORY --into NEW_DIRECTORY"
                        + " --group GROUP' on a survivor, or see 'lockstep storage help"
                        + " restore-group' if there is none."),
        /** The shard has yet to be founded, which needs all of its first hosts. */
        NOT_FOUNDED("Start all of the initial hosts, with their data directories."),
        /** The directory has no leader. Shards serve, but none moves. */
        NO_DIRECTORY(
                "Start a majority of the directory's voters. If they are gone for good, recover that group."),
        /**
         * The directory or a host's data was restored or recovered. Shards serve, but their moves
         * wait.
         */
        RESTORED("Set the host list.");

        private final String remedy;

        Reason(String remedy) {
            this.remedy = remedy;
        }

        /** Returns whether the move cannot continue until something is repaired. */
        public boolean isBlocked() {
            return !remedy.isEmpty();
        }

        /** Returns what an operator can do, or an empty string if the move is not blocked. */
        public String remedy() {
            return remedy;
        }
    }
}
