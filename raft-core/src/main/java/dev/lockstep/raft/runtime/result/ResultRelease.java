package dev.lockstep.raft.runtime.result;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when a session that has become idle sends a keep-alive, so that the replicas can discard
 * the results that it has received. A busy session reports them with its next command. For
 * implementations of {@code RaftSession}. Thread-safe.
 */
public final class ResultRelease {
    /** How long a session waits for a further command before it releases a few results. */
    public static final long DELAY_NANOS = 100_000_000;

    /** Less than this waits for the regular keep-alive. */
    private static final long SOON_BYTES = 1024;

    private static final long NOW_BYTES = 32 * 1024;
    private static final int RESULT_OVERHEAD_BYTES = 112;

    private final AtomicLong receivedBytes = new AtomicLong();

    /** Creates a tracker for a session without results. */
    public ResultRelease() {}

    /** Counts a result that the client has received. */
    public void received(int size) {
        receivedBytes.addAndGet(RESULT_OVERHEAD_BYTES + (long) size);
    }

    /** Records that a command or keep-alive was sent while no command was pending. */
    public void reported() {
        receivedBytes.set(0);
    }

    /** Returns whether an idle session should send a keep-alive at once. */
    public boolean isDueNow() {
        return receivedBytes.get() >= NOW_BYTES;
    }

    /** Returns whether an idle session should send a keep-alive within {@link #DELAY_NANOS}. */
    public boolean isDueSoon() {
        return receivedBytes.get() >= SOON_BYTES;
    }
}
