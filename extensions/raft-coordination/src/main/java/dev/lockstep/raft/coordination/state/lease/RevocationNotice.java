package dev.lockstep.raft.coordination.state.lease;

import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells a client to give up one acquisition. The holder releases it, so two clients never believe
 * that they hold the same lock.
 *
 * <p>The notice is a ticket under the holder's lease, with a reserved queue and sequence number. It
 * waits behind a blocker, whose release publishes it as a grant.
 *
 * @param sequence the number of the acquisition to give up
 */
public record RevocationNotice(long lease, long sequence) {
    /** Added to the acquisition's number. A client never counts this far. */
    private static final long BLOCKER = 1L << 61;

    private static final long NOTICE = 2 * BLOCKER;

    /** Returns the commands that deliver this notice, in order. They may be repeated. */
    public List<Payload> commands() {
        PermitRequest request =
                new PermitRequest(LeaseNames.QUEUE + lease + "/" + sequence, 1, 1, "");
        return List.of(
                PermitTable.acquire(lease, BLOCKER + sequence, request, 0, false),
                PermitTable.acquire(lease, NOTICE + sequence, request, 0, true),
                PermitTable.release(lease, BLOCKER + sequence, 0));
    }

    /** Encodes the command with which the holder removes this notice. */
    public Payload removal() {
        return PermitTable.release(lease, NOTICE + sequence, 0);
    }

    /** Returns the notice that a granted sequence number stands for, if any. */
    public static @Nullable RevocationNotice ofGrant(long lease, long granted) {
        return granted > NOTICE && granted < NOTICE + BLOCKER
                ? new RevocationNotice(lease, granted - NOTICE)
                : null;
    }

    /** Returns the notice that has exactly this command among its {@link #commands}, if any. */
    public static @Nullable RevocationNotice ofCommand(Payload command) {
        if (command.size() < 2 + 2 * Long.BYTES || command.byteAt(0) != Wire.PERMITS) {
            return null;
        }
        ByteBuffer fields = command.from(2).asByteBuffer();
        long lease = fields.getLong();
        long number = fields.getLong();
        if (number < BLOCKER) {
            return null;
        }
        RevocationNotice notice = new RevocationNotice(lease, number % BLOCKER);
        return notice.commands().contains(command) ? notice : null;
    }
}
