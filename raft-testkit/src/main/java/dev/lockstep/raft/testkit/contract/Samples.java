package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.model.ClusterId;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.spi.HostIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;

/** Fixed values for the contract tests. */
final class Samples {
    static final ClusterId CLUSTER = new ClusterId("contract");
    static final NodeId N1 = NodeId.of("n1");
    static final NodeId N2 = NodeId.of("n2");
    static final NodeId N3 = NodeId.of("n3");
    static final Membership JOINT =
            new Membership(
                    List.of(replica(N1), replica(N2)),
                    List.of(replica(N1)),
                    List.of(replica(N3)),
                    List.of(replica(N3)));
    static final Founding FOUNDING =
            new Founding(new UUID(-11, 12), Membership.ofVoters(JOINT.voters()), false);

    private static final long TIME_MILLIS = 1L << 40;

    private Samples() {}

    static ReplicaId replica(NodeId node) {
        return new ReplicaId(node, new UUID(0x1234_5678_0000_4000L, -node.value().hashCode()));
    }

    static HostIdentity identity(ClusterId cluster, NodeId node) {
        return new HostIdentity(cluster, node, new UUID(-7, node.value().hashCode()), 1, -1);
    }

    /** Returns incompressible bytes, as a slice of a larger array. */
    static Payload payload(int size) {
        byte[] bytes = new byte[size + 2];
        new Random(size).nextBytes(bytes);
        return Payload.wrap(bytes, 1, size);
    }

    static List<Entry> entries(long term, long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(
                        index ->
                                new Entry(
                                        term,
                                        index,
                                        EntryKind.COMMAND,
                                        TIME_MILLIS + index,
                                        payload((int) (100 + term + index % 300))))
                .toList();
    }

    /** Returns a full replica's log, with term 1 from index 1 and term 3 from index 3. */
    static List<Entry> entriesOfEveryKind() {
        List<Entry> entries = new ArrayList<>();
        for (EntryKind kind : EntryKind.values()) {
            if (kind != EntryKind.POSITION) {
                int index = entries.size() + 1;
                Payload payload =
                        kind == EntryKind.CONFIGURATION
                                ? MembershipFormat.encode(JOINT)
                                : payload(kind.isForClients() ? 50 + index : 0);
                entries.add(
                        new Entry(index < 3 ? 1 : 3, index, kind, TIME_MILLIS + index, payload));
            }
        }
        return List.copyOf(entries);
    }

    static SnapshotMeta meta(long term, long index) {
        return new SnapshotMeta(new LogPosition(term, index), 1, JOINT, TIME_MILLIS + index);
    }
}
