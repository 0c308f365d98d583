package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.model.Payload;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The password for Redis clients. Holds only a hash, so that it cannot end up in a log. */
public final class Password {
    private static final int MAX_BYTES = 1024;

    private final byte[] hash;

    /**
     * @throws IllegalArgumentException if the password is empty or too long
     */
    public Password(String text) {
        Payload bytes = Payload.of(text);
        if (bytes.size() == 0 || bytes.size() > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "the password must have 1 to " + MAX_BYTES + " bytes");
        }
        hash = hash(bytes);
    }

    /** Compares in a time that depends on neither the password's content nor its length. */
    public boolean matches(Payload attempt) {
        return MessageDigest.isEqual(hash, hash(attempt));
    }

    private static byte[] hash(Payload bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes.toByteArray());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }
}
