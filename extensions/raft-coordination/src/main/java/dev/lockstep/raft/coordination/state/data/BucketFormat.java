package dev.lockstep.raft.coordination.state.data;

import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;

/** Encodes the messages of reservations. See docs/internals/coordination-data-format.md. */
public final class BucketFormat {
    public static final int TAKE = 1;
    public static final int RESERVE = 2;
    public static final int CANCEL = 3;

    private BucketFormat() {}

    /**
     * The response to a command that takes or reserves tokens.
     *
     * @param remaining the whole tokens left
     * @param waitMillis the time until the bucket has the tokens; 0 if they were taken
     * @param reservation the log index that identifies a reservation, or 0 if none was made
     * @param debtUnits the units that must refill before the reservation is due
     */
    public record Outcome(
            int remaining, long waitMillis, long logTimeMillis, long reservation, long debtUnits) {
        public static Outcome decode(Payload response) {
            return Wire.decode(
                    response,
                    in ->
                            new Outcome(
                                    in.readInt(),
                                    in.readLong(),
                                    in.readLong(),
                                    in.available() > 0 ? in.readLong() : 0,
                                    in.available() > 0 ? in.readLong() : 0));
        }

        Payload encode() {
            return Wire.encode(
                    out -> {
                        out.writeInt(remaining);
                        out.writeLong(waitMillis);
                        out.writeLong(logTimeMillis);
                        if (reservation != 0) {
                            out.writeLong(reservation);
                            out.writeLong(debtUnits);
                        }
                    });
        }
    }

    /** The event that a reservation was cancelled, so that later ones are due sooner. */
    public record Refund(long reservation, long units) {
        public static Refund decode(Payload event) {
            return Wire.decode(event, in -> new Refund(in.readLong(), in.readLong()));
        }

        Payload encode() {
            return Wire.encode(
                    out -> {
                        out.writeLong(reservation);
                        out.writeLong(units);
                    });
        }
    }

    /** Encodes a command that takes tokens now, or reserves them if they refill in time. */
    public static Payload reserve(RateLimit limit, int tokens, long maxWaitMillis) {
        return Wire.request(
                BucketTable.ID,
                RESERVE,
                out -> {
                    limit.write(out);
                    out.writeInt(tokens);
                    out.writeLong(maxWaitMillis);
                });
    }

    /** Encodes an idempotent command that returns a reservation's tokens unless it is due. */
    public static Payload cancel(RateLimit limit, long reservation) {
        return Wire.request(
                BucketTable.ID,
                CANCEL,
                out -> {
                    limit.write(out);
                    out.writeLong(reservation);
                });
    }

    /** Returns the topic of a bucket's refunds, which is no prefix of another's. */
    public static String topic(RateLimit limit) {
        return "b/"
                + limit.name().length()
                + "/"
                + limit.name()
                + limit.capacity()
                + "/"
                + limit.refill()
                + "/"
                + limit.periodMillis()
                + "/";
    }
}
