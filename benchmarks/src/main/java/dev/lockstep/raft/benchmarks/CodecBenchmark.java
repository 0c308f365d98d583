package dev.lockstep.raft.benchmarks;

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
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SnapshotId;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.WireFrames;
import dev.lockstep.raft.transport.netty.codec.Frame;
import dev.lockstep.raft.transport.netty.codec.FrameDecoder;
import dev.lockstep.raft.transport.netty.codec.FrameEncoder;
import dev.lockstep.raft.transport.netty.format.MessageFormats;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * Compares the transport's codec with one that uses only the generated protobuf classes. An
 * operation encodes one frame into a direct buffer and decodes it from an array. Commands have 256
 * bytes, and the snapshot chunk 1 MiB.
 *
 * <p>The samples cover every hand-written format. RequestVote represents the other messages, which
 * the transport sends as a generated message in a hand-written envelope.
 *
 * <p>The baseline copies each decoded payload once, because a {@code ByteString} exposes its array
 * only through an unsafe callback API.
 */
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@State(Scope.Thread)
public class CodecBenchmark {
    private static final long TERM = 7;
    private static final long INDEX = 1_000_000;
    private static final LogPosition LAST = new LogPosition(TERM, INDEX);
    private static final Payload COMMAND = Payload.wrap(new byte[256]);
    private static final ReplicaId SENDER = new ReplicaId(NodeId.of("n1"), new UUID(1, 2));

    @Param({
        "Append1",
        "Append64",
        "AppendAccepted",
        "Heartbeat",
        "HeartbeatReply",
        "RequestReadIndex",
        "ReadIndexReply",
        "ForwardProposal",
        "ProposalReply",
        "EntryCopy",
        "SnapshotChunk",
        "RequestVote"
    })
    public String message = "Append1";

    private final FrameEncoder encoder = new FrameEncoder(new MessageFormats());
    private final FrameDecoder decoder = new FrameDecoder(new MessageFormats());
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(2 << 20);
    private Envelope envelope = new Envelope(1, SENDER, sample(message));
    private byte[] frame = {};

    /** Creates the sample, and checks that both codecs agree on it. */
    @Setup
    public void setUp() throws IOException {
        envelope = new Envelope(1, SENDER, sample(message));
        frame = new WireFrames().encode(envelope);
        if (!generated().equals(envelope) || !buffer.flip().equals(ByteBuffer.wrap(frame))) {
            throw new IllegalStateException("the codecs disagree on " + message);
        }
    }

    @Benchmark
    public List<Frame> transport() throws IOException {
        int size = (int) encoder.measure(envelope) - FrameEncoder.HEADER_BYTES;
        encoder.write(envelope, buffer.clear().limit(size));
        return decoder.decode(frame, SENDER.node());
    }

    @Benchmark
    public Envelope generated() throws IOException {
        GeneratedCodec.encode(envelope, buffer.clear());
        return GeneratedCodec.decode(frame, SENDER);
    }

    private static Message sample(String name) {
        return switch (name) {
            case "Append1" -> append(1);
            case "Append64" -> append(64);
            case "AppendAccepted" -> new AppendAccepted(TERM, INDEX);
            case "Heartbeat" -> new Heartbeat(TERM, INDEX, 500);
            case "HeartbeatReply" -> new HeartbeatReply(TERM, 500);
            case "RequestReadIndex" -> new RequestReadIndex(TERM, 500);
            case "ReadIndexReply" -> new ReadIndexReply(TERM, 500, true, INDEX);
            case "ForwardProposal" -> new ForwardProposal(TERM, 500, COMMAND);
            case "ProposalReply" ->
                    new ProposalReply(TERM, 500, ProposalReply.Outcome.DONE, INDEX, COMMAND);
            case "EntryCopy" -> new EntryCopy(entry(INDEX));
            case "SnapshotChunk" ->
                    new SnapshotChunk(
                            new SnapshotId(LAST, 1 << 30, 1), 0, Payload.wrap(new byte[1 << 20]));
            case "RequestVote" -> new RequestVote(TERM, LAST);
            default -> throw new IllegalArgumentException("no sample named " + name);
        };
    }

    private static AppendEntries append(int count) {
        List<Entry> entries = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            entries.add(entry(INDEX + i));
        }
        return new AppendEntries(TERM, LAST, entries, INDEX);
    }

    private static Entry entry(long index) {
        return new Entry(TERM, index, EntryKind.COMMAND, 1_700_000_000_000L, COMMAND);
    }
}
