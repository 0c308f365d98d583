package dev.lockstep.raft.runtime.peer;

import dev.lockstep.raft.message.ProposalReply;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The response to a replica that asks whether it is still a member, and is not.
 *
 * @param history the UUID of the sender's bootstrap record
 * @param commit the sender's last committed entry
 * @param configuration the configuration in effect at that entry
 */
public record RemovalNotice(UUID history, LogPosition commit, Configuration configuration) {

    private static final int HEADER_BYTES = 5 * Long.BYTES;

    /**
     * Returns whether the notice outdates a log. It does not if the log has a later entry, which
     * could add the replica again and still commit.
     */
    public boolean supersedes(@Nullable UUID ofHistory, LogPosition last) {
        return history.equals(ofHistory) && commit.compareTo(last) >= 0;
    }

    public Payload encode() {
        Payload members = MembershipFormat.encode(configuration.membership());
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + members.size());
        out.putLong(history.getMostSignificantBits()).putLong(history.getLeastSignificantBits());
        out.putLong(commit.term()).putLong(commit.index()).putLong(configuration.index());
        members.writeTo(out);
        return Payload.wrap(out.array());
    }

    /** Returns the notice in a reply, or null if it has none that this version can read. */
    static @Nullable RemovalNotice in(ProposalReply reply) {
        if (reply.outcome() != ProposalReply.Outcome.DONE
                || reply.result().size() <= HEADER_BYTES) {
            return null;
        }
        ByteBuffer in = reply.result().asByteBuffer();
        try {
            return new RemovalNotice(
                    new UUID(in.getLong(), in.getLong()),
                    new LogPosition(in.getLong(), in.getLong()),
                    new Configuration(
                            in.getLong(),
                            MembershipFormat.decode(reply.result().from(HEADER_BYTES)),
                            true));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
