package dev.lockstep.raft.runtime.witness;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.opening.GroupOptions;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoredReplica;
import java.util.List;

/** The peers that a host's configuration names as witnesses. */
public record WitnessList(List<NodeId> nodes) {
    public WitnessList {
        nodes = nodes.stream().distinct().sorted().toList();
    }

    public boolean contains(NodeId node) {
        return nodes.contains(node);
    }

    /**
     * Checks that the peers can bootstrap a group with these witnesses.
     *
     * @throws IllegalArgumentException if they cannot
     */
    public void check(List<NodeId> peers, GroupOptions options) {
        for (NodeId node : nodes) {
            if (!peers.contains(node)) {
                throw new IllegalArgumentException(
                        "witnesses names "
                                + node
                                + ", which is not among the peers "
                                + peers
                                + "; add its address or correct the name");
            }
            if (options.isStandby(node)) {
                throw new IllegalArgumentException(
                        node + " is in both witnesses and autopilot.standbys; remove it from one");
            }
        }
        List<NodeId> full =
                peers.stream().filter(node -> !contains(node) && !options.isStandby(node)).toList();
        if (!nodes.isEmpty() && nodes.size() >= full.size()) {
            throw new IllegalArgumentException(
                    "too many witnesses: "
                            + nodes
                            + " must be fewer than the peers that vote and store data, "
                            + full
                            + ", or a majority could hold no data. Name fewer witnesses or add"
                            + " peers");
        }
    }

    /** Refuses to run a witness on a directory with data, which it would no longer serve. */
    public void checkDirectory(LogStore store) throws StorageException {
        NodeId self = store.identity().node();
        if (!contains(self)) {
            return;
        }
        for (StoredReplica stored : store.replicas()) {
            if (!stored.replica().isWitness()) {
                throw new StorageException(
                        new Fault(
                                Fault.Code.WRONG_DIRECTORY,
                                self
                                        + " is listed in witnesses, but its directory holds a full"
                                        + " replica of group "
                                        + stored.group()
                                        + ". The data is unchanged. To keep the replica, take "
                                        + self
                                        + " out of witnesses. "
                                        + conversion(self)
                                        + ". If the cluster was just restored and waits for this node,"
                                        + " skip the removal: restore again on the other voters,"
                                        + " without this node in --voters"));
            }
        }
    }

    /** Says how a full member becomes a witness. */
    static String conversion(NodeId node) {
        return ("To make it a witness, run 'lockstep members remove %1$s --all-groups', start it"
                        + " as a witness with an empty directory, and run 'lockstep members add"
                        + " %1$s --witness --all-groups'")
                .formatted(node);
    }
}
