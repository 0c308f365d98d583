package dev.lockstep.raft.client;

import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Reserves memory for the large frames that a server is receiving. A connection whose frame does
 * not fit stops reading until it is its turn. All connections share the accounts, so that clients
 * cannot take the memory that messages from peers need. Runs on the event loop.
 */
final class PartialFrames {
    /** A smaller frame needs no reservation; {@code maxConnections} bounds their total. */
    static final int SMALL_BYTES = 2 << 10;

    /**
     * How long a frame may take to arrive while other connections wait for its memory. It allows
     * for TCP retransmissions.
     */
    private static final long MAX_HOLD_MILLIS = 2000;

    /** A further second is allowed for this many bytes, as on a link of 8 Mbit/s. */
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;

    private final MemoryBudget.Account reserved;

    /** The part of their frames that the waiting connections have already read. */
    private final MemoryBudget.Account buffered;

    private final Set<Reservation> waiting = new LinkedHashSet<>();

    PartialFrames(MemoryBudget budget) {
        reserved = budget.account(MemoryUse.INCOMING);
        buffered = budget.account(MemoryUse.INCOMING);
    }

    /** Returns a connection's reservation. The task runs when it starts or stops waiting. */
    Reservation reservation(Runnable waitChanged) {
        return new Reservation(waitChanged);
    }

    private void grantWaiting() {
        while (!waiting.isEmpty()) {
            Reservation first = waiting.iterator().next();
            if (!reserved.tryCharge(first.frameBytes)) {
                return;
            }
            first.stopWaiting();
            first.waitChanged.run();
        }
    }

    /** The memory for the frame that one connection is receiving. */
    final class Reservation {
        private final Runnable waitChanged;
        private long frameBytes;
        private long bufferBytes;
        private long heldMillis;

        private Reservation(Runnable waitChanged) {
            this.waitChanged = waitChanged;
        }

        /**
         * Reserves a frame or starts to wait, unless that has happened.
         *
         * @return false if there is no memory even to wait, so that the connection must be closed
         */
        boolean acquire(long length, long bufferCapacity) {
            if (frameBytes > 0 || length <= SMALL_BYTES) {
                return true;
            }
            long needed = length + bufferCapacity;
            if (waiting.isEmpty() && reserved.tryCharge(needed)) {
                frameBytes = needed;
                return true;
            }
            if (!buffered.tryCharge(bufferCapacity)) {
                return false;
            }
            frameBytes = needed;
            bufferBytes = bufferCapacity;
            waiting.add(this);
            waitChanged.run();
            return true;
        }

        private void stopWaiting() {
            waiting.remove(this);
            buffered.release(bufferBytes);
            bufferBytes = 0;
        }

        boolean isActive() {
            return frameBytes > 0;
        }

        boolean isWaiting() {
            return bufferBytes > 0;
        }

        /** Advances time, and returns whether a slow frame keeps other connections waiting. */
        boolean tickAndCheckStall(long elapsedMillis) {
            if (isWaiting()) {
                grantWaiting(); // the memory may have been freed elsewhere
            } else if (isActive()) {
                heldMillis += elapsedMillis;
            }
            return !waiting.isEmpty()
                    && heldMillis > MAX_HOLD_MILLIS + 1000 * frameBytes / MIN_BYTES_PER_SECOND;
        }

        /** Ends the reservation or the wait, if there is one. */
        void release() {
            if (frameBytes == 0) {
                return;
            }
            if (isWaiting()) {
                stopWaiting();
                waitChanged.run();
            } else {
                reserved.release(frameBytes);
            }
            frameBytes = 0;
            heldMillis = 0;
            grantWaiting();
        }
    }
}
