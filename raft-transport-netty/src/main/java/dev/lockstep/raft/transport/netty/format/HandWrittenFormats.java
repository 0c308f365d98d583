package dev.lockstep.raft.transport.netty.format;

import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.CompressedChunk;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.transport.netty.wire.Wire;

/**
 * The messages that carry payloads, or are sent for every batch of writes, batch of reads or
 * heartbeat. Use {@link GeneratedFormat} for any other message.
 *
 * <p>Against that class, these formats gain 12% of throughput with 1,000 writes in flight in one
 * group, 11% with one in each of 128 groups, and 6% with 1,000 groups. These are medians of 11
 * rounds of 128-byte writes, on three hosts with metrics in one JVM, on two AMD EPYC cores.
 */
final class HandWrittenFormats {

    private HandWrittenFormats() {}

    static void addTo(MessageFormats formats, int featureLevel) {
        formats.add(
                Wire.Envelope.APPEND_ENTRIES_FIELD_NUMBER,
                AppendEntries.class,
                new AppendEntriesFormat(featureLevel >= MemberCapabilities.RUNS));
        addControl(formats);
        addPayloads(formats);
    }

    private static void addControl(MessageFormats formats) {
        formats.flat(
                Wire.Envelope.APPEND_ACCEPTED_FIELD_NUMBER,
                AppendAccepted.class,
                varints(3),
                (m, out) -> {
                    out.varint(1, m.term());
                    out.varint(2, m.match());
                    out.varint(3, m.stalledMillis());
                },
                in -> new AppendAccepted(in.number(1), in.number(2), in.number(3)));
        formats.flat(
                Wire.Envelope.HEARTBEAT_FIELD_NUMBER,
                Heartbeat.class,
                varints(4),
                (m, out) -> {
                    out.varint(1, m.term());
                    out.varint(2, m.commit());
                    out.varint(3, m.round());
                    out.bool(4, m.cutOff());
                },
                in -> new Heartbeat(in.number(1), in.number(2), in.number(3), in.flag(4)));
        formats.flat(
                Wire.Envelope.HEARTBEAT_REPLY_FIELD_NUMBER,
                HeartbeatReply.class,
                varints(5),
                (m, out) -> {
                    out.varint(1, m.term());
                    out.varint(2, m.round());
                    out.varint(3, m.promiseNanos());
                    out.varint(4, m.stalledMillis());
                    out.varint(5, m.priority());
                },
                in ->
                        new HeartbeatReply(
                                in.number(1),
                                in.number(2),
                                in.number(3),
                                in.number(4),
                                (int) in.number(5)));
        formats.flat(
                Wire.Envelope.REQUEST_READ_INDEX_FIELD_NUMBER,
                RequestReadIndex.class,
                new FieldReader(WIRETYPE_VARINT, WIRETYPE_FIXED64, WIRETYPE_VARINT),
                (m, out) -> {
                    out.varint(1, m.term());
                    out.fixed64(2, m.id());
                    out.bool(3, m.byLease());
                },
                in -> new RequestReadIndex(in.number(1), in.number(2), in.flag(3)));
        formats.flat(
                Wire.Envelope.READ_INDEX_REPLY_FIELD_NUMBER,
                ReadIndexReply.class,
                new FieldReader(
                        WIRETYPE_VARINT, WIRETYPE_FIXED64, WIRETYPE_VARINT, WIRETYPE_VARINT),
                (m, out) -> {
                    out.varint(1, m.term());
                    out.fixed64(2, m.id());
                    out.bool(3, m.granted());
                    out.varint(4, m.index());
                },
                in -> new ReadIndexReply(in.number(1), in.number(2), in.flag(3), in.number(4)));
    }

    private static void addPayloads(MessageFormats formats) {
        formats.add(
                Wire.Envelope.FORWARD_PROPOSAL_FIELD_NUMBER,
                ForwardProposal.class,
                new ForwardProposalFormat());
        formats.add(
                Wire.Envelope.PROPOSAL_REPLY_FIELD_NUMBER,
                ProposalReply.class,
                new ProposalReplyFormat());
        formats.flat(
                Wire.Envelope.ENTRY_COPY_FIELD_NUMBER,
                EntryCopy.class,
                new FieldReader(
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_LENGTH_DELIMITED),
                (m, out) -> AppendEntriesFormat.writeEntry(m.entry(), out),
                in ->
                        new EntryCopy(
                                new Entry(
                                        in.number(1),
                                        in.number(2),
                                        AppendEntriesFormat.kind(in.number(3)),
                                        in.number(4),
                                        in.payload())));
        formats.flat(
                Wire.Envelope.SNAPSHOT_CHUNK_FIELD_NUMBER,
                SnapshotChunk.class,
                new FieldReader(
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_LENGTH_DELIMITED),
                (m, out) -> {
                    SnapshotId id = m.id();
                    if (id != null) {
                        writeSnapshotId(id, out);
                    }
                    out.varint(5, m.offset());
                    out.payload(6, m.bytes());
                },
                in ->
                        new SnapshotChunk(
                                CatchUpFormats.snapshotId(
                                        in.number(1), in.number(2), in.number(3), in.number(4)),
                                in.number(5),
                                in.payload()));
        formats.flat(
                Wire.Envelope.COMPRESSED_CHUNK_FIELD_NUMBER,
                CompressedChunk.class,
                new FieldReader(
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_VARINT,
                        WIRETYPE_LENGTH_DELIMITED,
                        WIRETYPE_VARINT),
                (m, out) -> {
                    writeSnapshotId(m.id(), out);
                    out.varint(5, m.offset());
                    out.payload(6, m.deflated());
                    out.varint(7, m.plainBytes());
                },
                HandWrittenFormats::readCompressedChunk);
    }

    private static void writeSnapshotId(SnapshotId id, FieldWriter out) {
        out.varint(1, id.position().term());
        out.varint(2, id.position().index());
        out.varint(3, id.bytes());
        out.varint(4, Integer.toUnsignedLong(id.checksum()));
    }

    private static CompressedChunk readCompressedChunk(FieldReader in) {
        SnapshotId id =
                CatchUpFormats.snapshotId(in.number(1), in.number(2), in.number(3), in.number(4));
        long plainBytes = in.number(7);
        if (id == null || plainBytes != (int) plainBytes) {
            throw new IllegalArgumentException(
                    "a compressed chunk of " + plainBytes + " bytes is invalid for snapshot " + id);
        }
        return new CompressedChunk(id, in.number(5), (int) plainBytes, in.payload());
    }

    private static FieldReader varints(int count) {
        return new FieldReader(new int[count]); // WIRETYPE_VARINT is 0
    }
}
