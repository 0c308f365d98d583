package dev.lockstep.examples.kv.store;

import dev.lockstep.raft.model.Payload;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;

/**
 * A summary of a replica's state. Replicas that have applied the same log have equal digests.
 *
 * @param index the index of the last applied command, or 0 if there is none
 * @param keys the number of keys
 * @param hash the SHA-256 of the log time and every key, value and deadline, in hexadecimal
 */
public record Digest(long index, long keys, String hash) {
    static Digest of(long index, Keyspace space) {
        MessageDigest sha = sha256();
        sha.update(new WireWriter().putLong(space.nowMillis()).toPayload().asByteBuffer());
        for (Map.Entry<Key, StoredValue> entry : space.from(Key.firstAt(0))) {
            StoredValue stored = entry.getValue();
            sha.update(
                    new WireWriter()
                            .putBytes(entry.getKey().bytes())
                            .putBytes(stored.value())
                            .putLong(stored.deadlineMillis())
                            .toPayload()
                            .asByteBuffer());
        }
        return new Digest(index, space.size(), HexFormat.of().formatHex(sha.digest()));
    }

    Payload toPayload() {
        byte[] text = hash.getBytes(StandardCharsets.US_ASCII);
        return new WireWriter()
                .putLong(index)
                .putLong(keys)
                .putBytes(Payload.wrap(text))
                .toPayload();
    }

    public static Digest read(Payload bytes) {
        WireReader in = new WireReader(bytes);
        return new Digest(in.readLong(), in.readLong(), in.readBytes().asString());
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }
}
