package com.example.plugins;

import static java.util.stream.Collectors.joining;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/** Converts identities to and from text, for the database and for handshakes. */
final class Identities {
    private Identities() {}

    static String format(HostIdentity host) {
        Stream<Object> fields =
                Stream.of(
                        host.cluster(),
                        host.node(),
                        host.incarnation(),
                        host.boot(),
                        host.bootNonce());
        return Stream.concat(fields, host.earlierNonces().stream())
                .map(Object::toString)
                .collect(joining(" "));
    }

    static HostIdentity parseHost(String text) {
        String[] fields = text.split(" ", -1);
        List<Long> numbers = Stream.of(fields).skip(3).map(Long::valueOf).toList();
        return new HostIdentity(
                new ClusterId(fields[0]),
                NodeId.of(fields[1]),
                UUID.fromString(fields[2]),
                numbers.get(0),
                numbers.get(1),
                numbers.subList(2, numbers.size()));
    }

    static String format(ReplicaId replica) {
        return replica.node() + " " + replica.incarnation();
    }

    static ReplicaId parseReplica(String text) {
        String[] fields = text.split(" ", -1);
        return new ReplicaId(NodeId.of(fields[0]), UUID.fromString(fields[1]));
    }

    /** The version of the random UUID tells a witness from a full replica. */
    static ReplicaId newReplica(NodeId node, boolean isWitness) {
        StringBuilder uuid = new StringBuilder(UUID.randomUUID().toString());
        if (isWitness) {
            uuid.replace(14, 15, Integer.toString(ReplicaId.WITNESS_VERSION));
        }
        return new ReplicaId(node, UUID.fromString(uuid.toString()));
    }
}
