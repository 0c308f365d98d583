package dev.lockstep.examples.kv.protocol;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.SecretFile;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Predicate;

/** The password for Redis clients. Holds only hashes, so that it cannot end up in a log. */
public final class Password {
    private static final int MAX_BYTES = 1024;

    private final Predicate<byte[]> check;

    /**
     * @throws IllegalArgumentException if the password is blank or too long
     */
    public Password(String text) {
        byte[] hash = hash(Payload.of(checked(text)).toByteArray());
        check = attempt -> MessageDigest.isEqual(hash, hash(attempt));
    }

    private Password(Predicate<byte[]> check) {
        this.check = check;
    }

    /** Returns a password that follows its file. */
    public static Password in(SecretFile file) {
        return new Password(file::accepts);
    }

    /**
     * Returns its argument.
     *
     * @throws IllegalArgumentException if the password is blank or too long
     */
    public static String checked(String text) {
        if (text.isBlank() || Payload.of(text).size() > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "the password must have 1 to " + MAX_BYTES + " bytes, and must not be blank");
        }
        return text;
    }

    /** Compares in a time that depends on neither the password's content nor its length. */
    public boolean matches(Payload attempt) {
        return check.test(attempt.toByteArray());
    }

    private static byte[] hash(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }
}
