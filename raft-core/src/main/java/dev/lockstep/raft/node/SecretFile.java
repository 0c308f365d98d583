package dev.lockstep.raft.node;

import dev.lockstep.raft.runtime.logging.Loggers;
import dev.lockstep.raft.runtime.secret.GeneratedSecrets;
import dev.lockstep.raft.runtime.secret.SecretReading;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A server's password or token, in a file that may change. Keeps only hashes. Thread-safe.
 *
 * <p>Two optional files beside {@code FILE} add accepted values:
 *
 * <ul>
 *   <li>{@code FILE.also-accepted} holds a second value, for a rotation that refuses no client.
 *   <li>{@code FILE.generated} holds the value's SHA-256 in lower-case hex. It marks a value from a
 *       tool that generates another at each deployment, as {@code helm template} does. Up to 1,000
 *       marked values stay accepted until {@code FILE} holds an unmarked one.
 * </ul>
 *
 * <p>A change takes effect when two successive polls read the same, so neither a write in progress
 * nor a mix of old and new files does. While a file is unusable, nothing is revoked.
 */
public final class SecretFile {
    /** The time between calls of {@link #poll}. Clients read their token files as often. */
    public static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = Loggers.of(SecretFile.class);

    private final Path file;
    private final UnaryOperator<String> parser;
    private final GeneratedSecrets generated;
    private SecretReading lastRead;
    private SecretReading applied;
    private List<String> lastGood = List.of();
    private boolean warnedOfRegeneration;
    private volatile List<byte[]> accepted = List.of();

    private SecretFile(
            Path file, UnaryOperator<String> parser, @Nullable Path history, SecretReading first) {
        this.file = file;
        this.parser = parser;
        generated = new GeneratedSecrets(history);
        lastRead = first;
        applied = first;
    }

    /**
     * Reads a secret from a regular file in UTF-8.
     *
     * @param parser receives a file's text without a byte order mark and the final line ends. It
     *     returns the value, or throws an {@link IllegalArgumentException} that does not quote it
     * @param history a file in which the hashes of generated values survive a restart, or null. It
     *     exists only while the value is a generated one
     * @throws IOException if {@code file} holds no valid value
     */
    public static SecretFile open(Path file, UnaryOperator<String> parser, @Nullable Path history)
            throws IOException {
        SecretReading first = SecretReading.of(file, parser);
        SecretReading second = SecretReading.of(file, parser);
        // A swap of the files that overlapped either reading is over by the third.
        SecretReading reading = first.equals(second) ? first : SecretReading.of(file, parser);
        if (reading.hashes().isEmpty()) {
            throw new IOException(reading.problem());
        }
        SecretFile secret = new SecretFile(file, parser, history, reading);
        secret.apply(reading);
        secret.generated.save();
        return secret;
    }

    /** Checks a client's UTF-8 bytes, without I/O and in a time that reveals no accepted value. */
    public boolean accepts(byte[] attempt) {
        byte[] hash = SecretReading.sha256(attempt);
        boolean found = false;
        for (byte[] each : accepted) {
            found |= MessageDigest.isEqual(each, hash);
        }
        return found;
    }

    /**
     * Reads the files, and logs a change or a problem once. Call it every {@link #POLL_INTERVAL},
     * on a thread that may block.
     */
    public synchronized void poll() {
        SecretReading reading = SecretReading.of(file, parser);
        if (reading.equals(lastRead) && !reading.equals(applied)) {
            apply(reading);
        }
        lastRead = reading;
        generated.save();
    }

    private synchronized void apply(SecretReading reading) {
        applied = reading;
        if (reading.problem() != null) {
            if (lastGood.isEmpty()) {
                lastGood = reading.hashes();
            }
            if (!reading.hashes().isEmpty()) {
                accept(concat(lastGood, reading.hashes()));
            }
            LOG.warn(
                    "The last valid secret stays accepted until this is corrected: {}",
                    reading.problem());
            return;
        }
        if (reading.generated()) {
            generated.add(reading.hashes().get(0));
        } else {
            generated.clear();
        }
        lastGood = concat(reading.hashes(), generated.hashes());
        accept(lastGood);
        report(reading);
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }

    private void accept(List<String> hashes) {
        accepted = hashes.stream().map(HexFormat.of()::parseHex).toList();
    }

    private void report(SecretReading reading) {
        LOG.info(
                "Loaded the secret in {}{}; accepted values: {}",
                file,
                reading.hashes().size() > 1 ? " and " + file + SecretReading.ALSO_ACCEPTED : "",
                lastGood.size());
        if (generated.hashes().size() > 1 && !warnedOfRegeneration) {
            warnedOfRegeneration = true;
            LOG.warn(
                    "The secret in {} is regenerated at each deployment, as under Argo"
                            + " CD. Earlier values stay accepted, so that running clients keep"
                            + " working. To end this and revoke them, create a Secret and name it"
                            + " in the chart's existingSecret",
                    file);
        }
    }
}
