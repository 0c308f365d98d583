package dev.lockstep.raft.transport.netty.format;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The hand-written format of AppendEntries. It creates no intermediate object per entry. */
final class AppendEntriesFormat implements MessageFormat<AppendEntries> {
    private static final int ENTRIES = 5;
    private static final int ENTRIES_TAG = ENTRIES << 3 | WIRETYPE_LENGTH_DELIMITED;
    private static final int PAYLOAD_TAG = 5 << 3 | WIRETYPE_LENGTH_DELIMITED;

    /** Bounds the list's initial capacity, which a small first entry makes too large. */
    private static final int MAX_EXPECTED_ENTRIES = 1024;

    @Override
    public void write(AppendEntries message, FieldWriter out) {
        out.varint(1, message.term());
        out.varint(2, message.previous().term());
        out.varint(3, message.previous().index());
        out.varint(4, message.commit());
        List<Entry> entries = message.entries();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            int size = sizeOf(entry);
            if (!out.countsNested(ENTRIES, size)) {
                out.nested(ENTRIES, size);
                writeEntry(entry, out);
            }
        }
    }

    /** Returns the size of the fields of {@link #writeEntry}. */
    private static int sizeOf(Entry entry) {
        int payloadBytes = entry.payload().size();
        return sizeOf(entry.term())
                + sizeOf(entry.index())
                + sizeOf(entry.kind().code())
                + sizeOf(entry.timestampMillis())
                + sizeOf(payloadBytes)
                + payloadBytes;
    }

    private static int sizeOf(long number) {
        return number == 0 ? 0 : 1 + FieldWriter.sizeOfVarint(number);
    }

    static void writeEntry(Entry entry, FieldWriter out) {
        out.varint(1, entry.term());
        out.varint(2, entry.index());
        out.varint(3, entry.kind().code());
        out.varint(4, entry.timestampMillis());
        out.payload(5, entry.payload());
    }

    @Override
    public AppendEntries read(FrameInput frame) throws IOException {
        FrameInput in = frame;
        long term = 0;
        long previousTerm = 0;
        long previousIndex = 0;
        long commit = 0;
        List<Entry> entries = List.of();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case 1 << 3 -> term = in.readVarint();
                case 2 << 3 -> previousTerm = in.readVarint();
                case 3 << 3 -> previousIndex = in.readVarint();
                case 4 << 3 -> commit = in.readVarint();
                case ENTRIES_TAG -> {
                    int start = in.position();
                    Entry entry = readEntry(in);
                    if (!entries.isEmpty()) {
                        entries.add(entry);
                    } else if (in.isAtEnd()) {
                        entries = List.of(entry);
                    } else {
                        int expected = 2 + in.remaining() / (1 + in.position() - start);
                        entries = new ArrayList<>(Math.min(expected, MAX_EXPECTED_ENTRIES));
                        entries.add(entry);
                        in = in.sharingPayloads();
                    }
                }
                default -> in.skipField();
            }
        }
        return new AppendEntries(term, position(previousTerm, previousIndex), entries, commit);
    }

    private static Entry readEntry(FrameInput in) throws IOException {
        long term = 0;
        long index = 0;
        long kind = 0;
        long timestampMillis = 0;
        Payload payload = Payload.EMPTY;
        int outer = in.enter();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case 1 << 3 -> term = in.readVarint();
                case 2 << 3 -> index = in.readVarint();
                case 3 << 3 -> kind = in.readVarint();
                case 4 << 3 -> timestampMillis = in.readVarint();
                case PAYLOAD_TAG -> payload = in.readPayload();
                default -> in.skipField();
            }
        }
        in.leave(outer);
        return new Entry(term, index, kind(kind), timestampMillis, payload);
    }

    static EntryKind kind(long code) throws UnknownContentException {
        try {
            return EntryKind.ofCode(Math.toIntExact(code));
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new UnknownContentException("an entry of unknown kind " + code);
        }
    }

    /** Reuses {@link LogPosition#ZERO}, which precedes the first entry of every log. */
    static LogPosition position(long term, long index) {
        return term == 0 && index == 0 ? LogPosition.ZERO : new LogPosition(term, index);
    }
}
