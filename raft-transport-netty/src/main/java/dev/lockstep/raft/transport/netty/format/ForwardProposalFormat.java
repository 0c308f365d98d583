package dev.lockstep.raft.transport.netty.format;

import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;

/**
 * The format of ForwardProposal, which is read once per command and so avoids {@link FieldReader}.
 */
final class ForwardProposalFormat implements MessageFormat<ForwardProposal> {
    @Override
    public void write(ForwardProposal message, FieldWriter out) {
        out.varint(1, message.term());
        out.fixed64(2, message.id());
        out.payload(3, message.payload());
        out.varint(4, message.kind() == EntryKind.COMMAND ? 0 : message.kind().code());
        out.fixed64(5, message.stream());
        out.varint(6, message.position());
        out.varint(7, message.after());
    }

    @Override
    public ForwardProposal read(FrameInput in) throws IOException {
        long term = 0;
        long id = 0;
        Payload payload = Payload.EMPTY;
        long kind = 0;
        long stream = 0;
        long position = 0;
        long after = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case 1 << 3 -> term = in.readVarint();
                case 2 << 3 | WIRETYPE_FIXED64 -> id = in.readFixed64();
                case 3 << 3 | WIRETYPE_LENGTH_DELIMITED -> payload = in.readPayload();
                case 4 << 3 -> kind = in.readVarint();
                case 5 << 3 | WIRETYPE_FIXED64 -> stream = in.readFixed64();
                case 6 << 3 -> position = in.readVarint();
                case 7 << 3 -> after = in.readVarint();
                default -> in.skipField();
            }
        }
        return new ForwardProposal(term, id, forwardedKind(kind), payload, stream, position, after);
    }

    /** The most common kind, COMMAND, is omitted on the wire. */
    private static EntryKind forwardedKind(long code) throws UnknownContentException {
        return code == 0 ? EntryKind.COMMAND : AppendEntriesFormat.kind(code);
    }
}
