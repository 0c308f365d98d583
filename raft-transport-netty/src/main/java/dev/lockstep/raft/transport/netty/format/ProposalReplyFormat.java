package dev.lockstep.raft.transport.netty.format;

import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.Payload;
import java.io.IOException;

/**
 * The format of ProposalReply, which is read once per command and so avoids {@link FieldReader}.
 */
final class ProposalReplyFormat implements MessageFormat<ProposalReply> {
    private static final ProposalReply.Outcome[] OUTCOMES = {
        null, // codes start at 1
        ProposalReply.Outcome.DONE,
        ProposalReply.Outcome.NOT_LEADER,
        ProposalReply.Outcome.OVERLOADED,
        ProposalReply.Outcome.NOT_DONE,
        ProposalReply.Outcome.UNKNOWN,
        ProposalReply.Outcome.DISK_FULL
    };

    @Override
    public void write(ProposalReply message, FieldWriter out) {
        out.varint(1, message.term());
        out.fixed64(2, message.id());
        out.varint(3, code(message.outcome()));
        out.payload(4, message.result());
        out.varint(5, message.index());
    }

    @Override
    public ProposalReply read(FrameInput in) throws IOException {
        long term = 0;
        long id = 0;
        long outcome = 0;
        Payload result = Payload.EMPTY;
        long index = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case 1 << 3 -> term = in.readVarint();
                case 2 << 3 | WIRETYPE_FIXED64 -> id = in.readFixed64();
                case 3 << 3 -> outcome = in.readVarint();
                case 4 << 3 | WIRETYPE_LENGTH_DELIMITED -> result = in.readPayload();
                case 5 << 3 -> index = in.readVarint();
                default -> in.skipField();
            }
        }
        return new ProposalReply(term, id, outcome(outcome), index, result);
    }

    private static int code(ProposalReply.Outcome outcome) {
        return switch (outcome) {
            case DONE -> 1;
            case NOT_LEADER -> 2;
            case OVERLOADED -> 3;
            case NOT_DONE -> 4;
            case UNKNOWN -> 5;
            case DISK_FULL -> 6;
        };
    }

    private static ProposalReply.Outcome outcome(long code) throws UnknownContentException {
        if (code < 1 || code >= OUTCOMES.length) {
            throw new UnknownContentException("a proposal reply with unknown outcome " + code);
        }
        return OUTCOMES[(int) code];
    }
}
