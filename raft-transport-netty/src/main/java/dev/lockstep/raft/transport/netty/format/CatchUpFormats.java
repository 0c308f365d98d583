package dev.lockstep.raft.transport.netty.format;

import static dev.lockstep.raft.transport.netty.format.AppendEntriesFormat.position;

import dev.lockstep.raft.message.AppendRejected;
import dev.lockstep.raft.message.FetchEntry;
import dev.lockstep.raft.message.FetchSnapshot;
import dev.lockstep.raft.message.InstallPosition;
import dev.lockstep.raft.message.InstallSnapshot;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.model.SnapshotMeta;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Maps the messages that bring a lagging or corrupt replica up to date to the generated classes.
 */
final class CatchUpFormats {

    private CatchUpFormats() {}

    static void addTo(MessageFormats formats) {
        formats.generated(
                Wire.Envelope.APPEND_REJECTED_FIELD_NUMBER,
                AppendRejected.class,
                Wire.AppendRejected.getDefaultInstance(),
                m ->
                        Wire.AppendRejected.newBuilder()
                                .setTerm(m.term())
                                .setPrevious(m.previous())
                                .setHintTerm(m.hint().term())
                                .setHintIndex(m.hint().index())
                                .build(),
                w ->
                        new AppendRejected(
                                w.getTerm(),
                                w.getPrevious(),
                                position(w.getHintTerm(), w.getHintIndex())));
        formats.generated(
                Wire.Envelope.FETCH_ENTRY_FIELD_NUMBER,
                FetchEntry.class,
                Wire.FetchEntry.getDefaultInstance(),
                m ->
                        Wire.FetchEntry.newBuilder()
                                .setPositionTerm(m.position().term())
                                .setPositionIndex(m.position().index())
                                .build(),
                w -> new FetchEntry(position(w.getPositionTerm(), w.getPositionIndex())));
        formats.generated(
                Wire.Envelope.INSTALL_SNAPSHOT_FIELD_NUMBER,
                InstallSnapshot.class,
                Wire.InstallSnapshot.getDefaultInstance(),
                m ->
                        Wire.InstallSnapshot.newBuilder()
                                .setTerm(m.term())
                                .setPositionTerm(m.position().term())
                                .setPositionIndex(m.position().index())
                                .setBase(m.base())
                                .setSourceHigh(m.source().incarnation().getMostSignificantBits())
                                .setSourceLow(m.source().incarnation().getLeastSignificantBits())
                                .setSourceNode(m.source().node().value())
                                .build(),
                w ->
                        new InstallSnapshot(
                                w.getTerm(),
                                position(w.getPositionTerm(), w.getPositionIndex()),
                                w.getBase(),
                                new ReplicaId(
                                        NodeId.of(w.getSourceNode()),
                                        new UUID(w.getSourceHigh(), w.getSourceLow()))));
        formats.generated(
                Wire.Envelope.FETCH_SNAPSHOT_FIELD_NUMBER,
                FetchSnapshot.class,
                Wire.FetchSnapshot.getDefaultInstance(),
                CatchUpFormats::toWire,
                w ->
                        new FetchSnapshot(
                                w.getAtLeast(),
                                snapshotId(
                                        w.getPositionTerm(),
                                        w.getPositionIndex(),
                                        w.getFileBytes(),
                                        w.getChecksum()),
                                w.getOffset(),
                                w.getAcceptsCompressed()));
        formats.generated(
                Wire.Envelope.INSTALL_POSITION_FIELD_NUMBER,
                InstallPosition.class,
                Wire.InstallPosition.getDefaultInstance(),
                m ->
                        Wire.InstallPosition.newBuilder()
                                .setTerm(m.term())
                                .setPositionTerm(m.meta().position().term())
                                .setPositionIndex(m.meta().position().index())
                                .setConfigurationIndex(m.meta().configurationIndex())
                                .setTimestampMillis(m.meta().timestampMillis())
                                .setMembership(MembershipFormats.encode(m.meta().membership()))
                                .build(),
                w ->
                        new InstallPosition(
                                w.getTerm(),
                                new SnapshotMeta(
                                        position(w.getPositionTerm(), w.getPositionIndex()),
                                        w.getConfigurationIndex(),
                                        MembershipFormats.decode(w.getMembership()),
                                        w.getTimestampMillis())));
    }

    private static Wire.FetchSnapshot toWire(FetchSnapshot message) {
        var wire = Wire.FetchSnapshot.newBuilder();
        SnapshotId id = message.id();
        if (id != null) {
            wire.setPositionTerm(id.position().term())
                    .setPositionIndex(id.position().index())
                    .setFileBytes(id.bytes())
                    .setChecksum(Integer.toUnsignedLong(id.checksum()));
        }
        return wire.setAtLeast(message.atLeast())
                .setOffset(message.offset())
                .setAcceptsCompressed(message.acceptsCompressed())
                .build();
    }

    /** A file size of 0 means that the message names no snapshot. */
    static @Nullable SnapshotId snapshotId(long term, long index, long bytes, long checksum) {
        return bytes == 0 ? null : new SnapshotId(position(term, index), bytes, (int) checksum);
    }
}
