package dev.lockstep.raft.benchmarks;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.lockstep.raft.message.AppendAccepted;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.EntryCopy;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.Heartbeat;
import dev.lockstep.raft.message.HeartbeatReply;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.message.ReadIndexReply;
import dev.lockstep.raft.message.RequestReadIndex;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.SnapshotChunk;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/**
 * The baseline of {@link CodecBenchmark}: whole frames through the generated classes, for its
 * sample messages only. A payload is wrapped for encoding and aliased during parsing, then copied
 * once because a ByteString does not expose its array.
 */
final class GeneratedCodec {
    private GeneratedCodec() {}

    static void encode(Envelope envelope, ByteBuffer target) throws IOException {
        UUID incarnation = envelope.from().incarnation();
        var wire =
                Wire.Envelope.newBuilder()
                        .setGroup(envelope.group())
                        .setIncarnationHigh(incarnation.getMostSignificantBits())
                        .setIncarnationLow(incarnation.getLeastSignificantBits());
        setMessage(wire, envelope.message());
        Wire.Frame frame = Wire.Frame.newBuilder().addEnvelope(wire).build();
        CodedOutputStream out =
                CodedOutputStream.newInstance(target.limit(frame.getSerializedSize()));
        frame.writeTo(out);
        out.flush();
    }

    /** Takes the sender as given, because the transport's decoder caches it. */
    static Envelope decode(byte[] frame, ReplicaId sender) throws IOException {
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
        in.enableAliasing(true);
        Wire.Envelope wire = Wire.Frame.parseFrom(in).getEnvelope(0);
        return new Envelope(wire.getGroup(), sender, message(wire));
    }

    private static void setMessage(Wire.Envelope.Builder wire, Message message) {
        if (message instanceof AppendEntries m) {
            var append =
                    Wire.AppendEntries.newBuilder()
                            .setTerm(m.term())
                            .setPreviousTerm(m.previous().term())
                            .setPreviousIndex(m.previous().index())
                            .setCommit(m.commit());
            for (Entry entry : m.entries()) {
                append.addEntries(
                        Wire.Entry.newBuilder()
                                .setTerm(entry.term())
                                .setIndex(entry.index())
                                .setKindValue(entry.kind().code())
                                .setTimestampMillis(entry.timestampMillis())
                                .setPayload(wrap(entry.payload())));
            }
            wire.setAppendEntries(append);
        } else if (message instanceof AppendAccepted m) {
            wire.setAppendAccepted(
                    Wire.AppendAccepted.newBuilder()
                            .setTerm(m.term())
                            .setMatch(m.match())
                            .setStalledMillis(m.stalledMillis()));
        } else if (message instanceof Heartbeat m) {
            wire.setHeartbeat(
                    Wire.Heartbeat.newBuilder()
                            .setTerm(m.term())
                            .setCommit(m.commit())
                            .setRound(m.round())
                            .setCutOff(m.cutOff()));
        } else if (message instanceof HeartbeatReply m) {
            wire.setHeartbeatReply(
                    Wire.HeartbeatReply.newBuilder()
                            .setTerm(m.term())
                            .setRound(m.round())
                            .setPromiseNanos(m.promiseNanos())
                            .setStalledMillis(m.stalledMillis())
                            .setPriority(m.priority()));
        } else if (message instanceof RequestReadIndex m) {
            wire.setRequestReadIndex(
                    Wire.RequestReadIndex.newBuilder()
                            .setTerm(m.term())
                            .setId(m.id())
                            .setByLease(m.byLease()));
        } else if (message instanceof ReadIndexReply m) {
            wire.setReadIndexReply(
                    Wire.ReadIndexReply.newBuilder()
                            .setTerm(m.term())
                            .setId(m.id())
                            .setGranted(m.granted())
                            .setIndex(m.index()));
        } else if (message instanceof ForwardProposal m) {
            wire.setForwardProposal(
                    Wire.ForwardProposal.newBuilder()
                            .setTerm(m.term())
                            .setId(m.id())
                            .setPayload(wrap(m.payload())));
        } else if (message instanceof ProposalReply m) {
            wire.setProposalReply(
                    Wire.ProposalReply.newBuilder()
                            .setTerm(m.term())
                            .setId(m.id())
                            .setOutcome(Wire.ProposalReply.Outcome.DONE)
                            .setIndex(m.index())
                            .setResult(wrap(m.result())));
        } else if (message instanceof EntryCopy m) {
            wire.setEntryCopy(
                    Wire.EntryCopy.newBuilder()
                            .setTerm(m.entry().term())
                            .setIndex(m.entry().index())
                            .setKindValue(m.entry().kind().code())
                            .setTimestampMillis(m.entry().timestampMillis())
                            .setPayload(wrap(m.entry().payload())));
        } else if (message instanceof SnapshotChunk m && m.id() != null) {
            wire.setSnapshotChunk(
                    Wire.SnapshotChunk.newBuilder()
                            .setPositionTerm(m.id().position().term())
                            .setPositionIndex(m.id().position().index())
                            .setFileBytes(m.id().bytes())
                            .setChecksum(Integer.toUnsignedLong(m.id().checksum()))
                            .setOffset(m.offset())
                            .setBytes(wrap(m.bytes())));
        } else if (message instanceof RequestVote m) {
            wire.setRequestVote(
                    Wire.RequestVote.newBuilder()
                            .setTerm(m.term())
                            .setLastTerm(m.last().term())
                            .setLastIndex(m.last().index())
                            .setTransfer(m.transfer()));
        }
    }

    private static Message message(Wire.Envelope wire) {
        return switch (wire.getMessageCase()) {
            case APPEND_ENTRIES -> append(wire.getAppendEntries());
            case APPEND_ACCEPTED -> {
                var w = wire.getAppendAccepted();
                yield new AppendAccepted(w.getTerm(), w.getMatch(), w.getStalledMillis());
            }
            case HEARTBEAT -> {
                var w = wire.getHeartbeat();
                yield new Heartbeat(w.getTerm(), w.getCommit(), w.getRound(), w.getCutOff());
            }
            case HEARTBEAT_REPLY -> {
                var w = wire.getHeartbeatReply();
                yield new HeartbeatReply(
                        w.getTerm(),
                        w.getRound(),
                        w.getPromiseNanos(),
                        w.getStalledMillis(),
                        w.getPriority());
            }
            case REQUEST_READ_INDEX -> {
                var w = wire.getRequestReadIndex();
                yield new RequestReadIndex(w.getTerm(), w.getId(), w.getByLease());
            }
            case READ_INDEX_REPLY -> {
                var w = wire.getReadIndexReply();
                yield new ReadIndexReply(w.getTerm(), w.getId(), w.getGranted(), w.getIndex());
            }
            case FORWARD_PROPOSAL -> {
                var w = wire.getForwardProposal();
                yield new ForwardProposal(w.getTerm(), w.getId(), copy(w.getPayload()));
            }
            case PROPOSAL_REPLY -> {
                var w = wire.getProposalReply();
                yield new ProposalReply(
                        w.getTerm(),
                        w.getId(),
                        ProposalReply.Outcome.DONE,
                        w.getIndex(),
                        copy(w.getResult()));
            }
            case ENTRY_COPY -> {
                var w = wire.getEntryCopy();
                yield new EntryCopy(
                        new Entry(
                                w.getTerm(),
                                w.getIndex(),
                                EntryKind.ofCode(w.getKindValue()),
                                w.getTimestampMillis(),
                                copy(w.getPayload())));
            }
            case SNAPSHOT_CHUNK -> {
                var w = wire.getSnapshotChunk();
                yield new SnapshotChunk(
                        new SnapshotId(
                                new LogPosition(w.getPositionTerm(), w.getPositionIndex()),
                                w.getFileBytes(),
                                (int) w.getChecksum()),
                        w.getOffset(),
                        copy(w.getBytes()));
            }
            case REQUEST_VOTE -> {
                var w = wire.getRequestVote();
                yield new RequestVote(
                        w.getTerm(),
                        new LogPosition(w.getLastTerm(), w.getLastIndex()),
                        w.getTransfer());
            }
            default ->
                    throw new IllegalArgumentException("no baseline for " + wire.getMessageCase());
        };
    }

    private static AppendEntries append(Wire.AppendEntries wire) {
        Entry[] entries = new Entry[wire.getEntriesCount()];
        for (int i = 0; i < entries.length; i++) {
            Wire.Entry w = wire.getEntries(i);
            entries[i] =
                    new Entry(
                            w.getTerm(),
                            w.getIndex(),
                            EntryKind.ofCode(w.getKindValue()),
                            w.getTimestampMillis(),
                            copy(w.getPayload()));
        }
        return new AppendEntries(
                wire.getTerm(),
                new LogPosition(wire.getPreviousTerm(), wire.getPreviousIndex()),
                List.of(entries),
                wire.getCommit());
    }

    private static ByteString wrap(Payload payload) {
        return UnsafeByteOperations.unsafeWrap(payload.asByteBuffer());
    }

    private static Payload copy(ByteString bytes) {
        return Payload.wrap(bytes.toByteArray());
    }
}
