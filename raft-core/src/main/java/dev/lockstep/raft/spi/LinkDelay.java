package dev.lockstep.raft.spi;

/**
 * How long bulk data is currently delaying the messages between this host and a peer. The host uses
 * it only to postpone elections and retransmissions, never to confirm leadership.
 *
 * @param inboundNanos how long bytes have been arriving from the peer without a {@link
 *     Lane#CONTROL} message among them; 0 if none are arriving
 * @param outboundNanos how long the bytes that the peer is reading have been in flight; 0 if it is
 *     not known to be reading
 * @param logBacklogNanos the age of the oldest {@link Lane#LOG} message that is still queued or in
 *     flight to the peer; 0 if there is none
 */
public record LinkDelay(long inboundNanos, long outboundNanos, long logBacklogNanos) {
    /** A link that is idle, broken or not measured. */
    public static final LinkDelay NONE = new LinkDelay(0, 0, 0);

    public LinkDelay {
        if (inboundNanos < 0 || outboundNanos < 0 || logBacklogNanos < 0) {
            throw new IllegalArgumentException(
                    "link delays must not be negative: "
                            + inboundNanos
                            + ", "
                            + outboundNanos
                            + ", "
                            + logBacklogNanos);
        }
    }

    /** Returns the delay of a control message and its response together. */
    public long roundTripNanos() {
        return inboundNanos + outboundNanos;
    }
}
