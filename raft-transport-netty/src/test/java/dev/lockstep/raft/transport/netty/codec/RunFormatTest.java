package dev.lockstep.raft.transport.netty.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MemberCapabilities;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.run.Entries;
import dev.lockstep.raft.run.Run;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.transport.netty.WireFrames;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RunFormatTest {
    private final WireFrames current = new WireFrames(MemberCapabilities.RUNS);
    private final WireFrames previous = new WireFrames(MemberCapabilities.RUNS - 1);

    /** Returns an append of a no-op and a run, whose payloads have 1, 0, 1, 2, 3, ... bytes. */
    private static Envelope append(int commands) {
        Run noOp = Run.of(new Entry(3, 5, EntryKind.NO_OP, 9, Payload.EMPTY));
        Run run =
                Run.of(new Entry(3, 6, EntryKind.COMMAND, 9, Payload.of("a")))
                        .followedBy(
                                IntStream.range(0, commands - 1)
                                        .mapToObj(i -> Payload.of("b".repeat(i % 50)))
                                        .toList());
        return envelope(Entries.join(noOp, run));
    }

    private static Envelope envelope(List<Entry> entries) {
        return new Envelope(
                1,
                new ReplicaId(Codec.SPEAKER, new UUID(1, 2)),
                new AppendEntries(3, new LogPosition(2, 4), entries, 4));
    }

    private static List<Entry> entriesOf(Envelope envelope) {
        return ((AppendEntries) envelope.message()).entries();
    }

    @Test
    void bytesOfARunNeverChange() throws IOException {
        Wire.AppendEntries wire =
                Wire.Frame.parseFrom(current.encode(append(3))).getEnvelope(0).getAppendEntries();

        assertThat(wire.getEntriesList()).isEmpty();
        assertThat(HexFormat.of().formatHex(wire.getRuns(1).toByteArray()))
                .isEqualTo(
                        "0803100618%02x2009".formatted(EntryKind.COMMAND.code())
                                + "2a026162"
                                + "32080000000100000001");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 100, 600, 5_000})
    void runsArriveAsRunsAndFollowTheSchema(int commands) throws IOException {
        byte[] frame = current.encode(append(commands));
        Envelope read = previous.decode(frame, Codec.SPEAKER);

        assertThat(read).isEqualTo(append(commands));
        assertThat(Entries.of(entriesOf(read)).runCount()).isEqualTo(2);
        assertThat(Wire.Frame.parseFrom(frame).toByteArray()).isEqualTo(frame);
    }

    @Test
    void hostOfThePreviousLevelGetsSingleEntries() throws IOException {
        byte[] frame = previous.encode(append(100));
        Wire.AppendEntries wire = Wire.Frame.parseFrom(frame).getEnvelope(0).getAppendEntries();

        assertThat(wire.getRunsList()).isEmpty();
        assertThat(wire.getEntriesCount()).isEqualTo(101);
        assertThat(frame)
                .isEqualTo(new WireFrames().encode(envelope(List.copyOf(entriesOf(append(100))))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"000001", "00000003", "ffffffff", "0000000200000001"})
    void invalidOffsetsAreRefused(String offsets) throws IOException {
        Wire.Frame.Builder frame = Wire.Frame.parseFrom(current.encode(append(3))).toBuilder();
        Wire.Envelope envelope = frame.getEnvelope(0);
        Wire.AppendEntries append = envelope.getAppendEntries();
        Wire.Run run =
                append.getRuns(1).toBuilder().setOffsets(ByteString.fromHex(offsets)).build();
        byte[] bytes =
                frame.setEnvelope(
                                0,
                                envelope.toBuilder()
                                        .setAppendEntries(append.toBuilder().setRuns(1, run)))
                        .build()
                        .toByteArray();

        assertThatThrownBy(() -> current.decode(bytes, Codec.SPEAKER))
                .isInstanceOfAny(IOException.class, IllegalArgumentException.class);
    }
}
