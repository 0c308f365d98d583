package dev.lockstep.raft.transport.netty.platform;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates unpredictable values without I/O or a lock, so that an event loop may draw them. Each
 * is the start of the SHA-256 hash of a secret key and a counter. Thread-safe.
 *
 * <p>Only the key comes from the default {@link SecureRandom}, which on Unix reads a file as it is
 * used. The JDK's DRBG is no substitute: its seed comes from {@code /dev/random}, which may block,
 * and callers would share its lock with the event loop.
 */
public final class Nonces {
    private static final int KEY_BYTES = 32;

    private final byte[] key = new byte[KEY_BYTES];
    private final AtomicLong counter = new AtomicLong();

    /** Draws the key. This may block, so an event loop must not call it. */
    public Nonces() {
        new SecureRandom().nextBytes(key);
        long unused = next(); // loads the hash's provider on this thread
    }

    /**
     * Draws a value from the system now, for an identity. Copies of one process checkpoint share
     * the key, and so the values of {@link #next}. This may block.
     */
    public static long fresh() {
        return new SecureRandom().nextLong();
    }

    public long next() {
        MessageDigest hash = sha256();
        hash.update(key);
        hash.update(ByteBuffer.allocate(Long.BYTES).putLong(counter.getAndIncrement()).array());
        return ByteBuffer.wrap(hash.digest()).getLong();
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("no security provider offers SHA-256", e);
        }
    }
}
