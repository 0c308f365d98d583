package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes the directory's commands and snapshots, as docs/internals/shards-format.md specifies. */
final class DirectoryFormat {
    static final int SET_LAYOUT = 1;
    static final int REPORT = 2;
    private static final int SNAPSHOT_VERSION = 1;

    /** The reasons that a leader reports, by their code minus 1. */
    private static final List<ShardStatus.Reason> REASONS =
            List.of(
                    ShardStatus.Reason.QUEUED,
                    ShardStatus.Reason.COPYING,
                    ShardStatus.Reason.HOST_DOWN,
                    ShardStatus.Reason.DISK_LOST,
                    ShardStatus.Reason.REFUSED);

    private DirectoryFormat() {}

    static Payload setLayout(Layout layout) {
        return command(SET_LAYOUT, out -> writeLayout(layout, out));
    }

    static Payload report(List<Report> reports) {
        return command(REPORT, out -> writeReports(reports, out));
    }

    private static Payload command(int type, SnapshotSource fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(type);
            fields.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Payload.wrap(bytes.toByteArray());
    }

    static void writeState(@Nullable DirectoryState state, DataOutputStream out)
            throws IOException {
        out.writeByte(SNAPSHOT_VERSION);
        out.writeBoolean(state != null);
        if (state != null) {
            writeLayout(state.founding(), out);
            writeLayout(state.layout(), out);
            writeReports(state.reports().stream().filter(Objects::nonNull).toList(), out);
        }
    }

    static @Nullable DirectoryState readState(DataInputStream in) throws IOException {
        int version = in.readUnsignedByte();
        if (version != SNAPSHOT_VERSION) {
            throw new IOException(
                    "the shard directory's snapshot has format "
                            + version
                            + ", of a later release");
        }
        return in.readBoolean()
                ? DirectoryState.created(readLayout(in)).with(readLayout(in)).with(readReports(in))
                : null;
    }

    private static void writeLayout(Layout layout, DataOutputStream out) throws IOException {
        out.writeLong(layout.version());
        writeUuid(layout.history(), out);
        out.writeByte(layout.replicas());
        out.writeShort(layout.hosts().size());
        for (Layout.Host host : layout.hosts()) {
            out.writeUTF(host.node().value());
            out.writeUTF(host.zone());
            writeUuid(host.disk(), out);
        }
        List<NodeId> table = layout.hosts().stream().map(Layout.Host::node).toList();
        writePositions(layout.directoryVoters(), table, out);
        out.writeShort(layout.shards().size());
        for (Layout.Assignment shard : layout.shards()) {
            writePositions(shard.voters(), table, out);
            out.writeShort(table.indexOf(shard.leader()));
        }
    }

    static Layout readLayout(DataInputStream in) throws IOException {
        long version = in.readLong();
        UUID history = readUuid(in);
        int replicas = in.readUnsignedByte();
        List<Layout.Host> hosts =
                readList(
                        in,
                        () -> new Layout.Host(NodeId.of(in.readUTF()), in.readUTF(), readUuid(in)));
        Item<NodeId> position = () -> hosts.get(in.readUnsignedShort()).node();
        return new Layout(
                version,
                history,
                replicas,
                hosts,
                readList(in, position),
                readList(in, () -> new Layout.Assignment(readList(in, position), position.read())));
    }

    private static void writeReports(List<Report> reports, DataOutputStream out)
            throws IOException {
        out.writeShort(reports.size());
        for (Report report : reports) {
            out.writeShort(report.shard());
            writeUuid(report.history(), out);
            out.writeLong(report.term());
            out.writeLong(report.index());
            out.writeUTF(report.leader() == null ? "" : report.leader().value());
            writeNodes(report.voters(), out);
            writeNodes(report.learners(), out);
            out.writeLong(report.version());
            out.writeByte(report.reason() == null ? 0 : REASONS.indexOf(report.reason()) + 1);
            out.writeUTF(report.detail());
        }
    }

    static List<Report> readReports(DataInputStream in) throws IOException {
        Item<NodeId> node = () -> NodeId.of(in.readUTF());
        return readList(
                in,
                () ->
                        new Report(
                                in.readUnsignedShort(),
                                readUuid(in),
                                in.readLong(),
                                in.readLong(),
                                optionalNode(in.readUTF()),
                                readList(in, node),
                                readList(in, node),
                                in.readLong(),
                                reason(in.readUnsignedByte()),
                                in.readUTF()));
    }

    private static ShardStatus.@Nullable Reason reason(int code) {
        return code == 0 ? null : REASONS.get(code - 1);
    }

    private static @Nullable NodeId optionalNode(String name) {
        return name.isEmpty() ? null : NodeId.of(name);
    }

    private static void writePositions(List<NodeId> nodes, List<NodeId> table, DataOutputStream out)
            throws IOException {
        out.writeShort(nodes.size());
        for (NodeId node : nodes) {
            out.writeShort(table.indexOf(node));
        }
    }

    private static void writeNodes(List<NodeId> nodes, DataOutputStream out) throws IOException {
        out.writeShort(nodes.size());
        for (NodeId node : nodes) {
            out.writeUTF(node.value());
        }
    }

    private static void writeUuid(UUID id, DataOutputStream out) throws IOException {
        out.writeLong(id.getMostSignificantBits());
        out.writeLong(id.getLeastSignificantBits());
    }

    private static UUID readUuid(DataInputStream in) throws IOException {
        return new UUID(in.readLong(), in.readLong());
    }

    private interface Item<T> {
        T read() throws IOException;
    }

    private static <T> List<T> readList(DataInputStream in, Item<T> item) throws IOException {
        List<T> items = new ArrayList<>();
        for (int left = in.readUnsignedShort(); left > 0; left--) {
            items.add(item.read());
        }
        return List.copyOf(items);
    }
}
