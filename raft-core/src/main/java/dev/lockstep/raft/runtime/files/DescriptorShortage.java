package dev.lockstep.raft.runtime.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes a failure that a lack of file descriptors has caused. Thread-safe.
 *
 * <p>Java and native stores expose only the C library's message, which depends on the library and
 * the locale. Java also reports a mount table that it could not open as a missing mount point. For
 * an unknown message, opening another file therefore decides.
 */
public final class DescriptorShortage {
    private static final int MAX_CAUSES = 16;
    private static final Path PROBE = Path.of("/dev/null");
    private static final List<String> REASONS =
            List.of(
                    "Too many open files",
                    "Too many open files in system",
                    "No file descriptors available"); // musl

    /**
     * The message of the latest failed probe. A store that needs several descriptors closes those
     * that it got before it throws, so the next probe may succeed although the shortage lasts.
     */
    private static volatile @Nullable String localReason;

    private DescriptorShortage() {}

    /** Loads this class in advance, since loading it from a directory needs a descriptor too. */
    public static void load() {}

    /** Returns whether an I/O error in the chain of causes is due to a lack of descriptors. */
    public static boolean isCauseOf(Throwable thrown) {
        List<Throwable> errors =
                Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_CAUSES)
                        .dropWhile(cause -> !(cause instanceof IOException))
                        .toList();
        if (errors.isEmpty()) {
            return false;
        }
        boolean isExhausted = probe();
        return errors.stream()
                .anyMatch(error -> namesShortage(error) || (isExhausted && isUnspecific(error)));
    }

    /** A subclass, such as that for a missing file, states another cause. */
    private static boolean isUnspecific(Throwable error) {
        return error.getClass() == IOException.class
                || error.getClass() == FileSystemException.class;
    }

    private static boolean namesShortage(Throwable error) {
        String text = text(error);
        return Stream.concat(REASONS.stream(), Stream.ofNullable(localReason))
                .anyMatch(reason -> endsWithReason(text, reason));
    }

    /** The reason follows the file's name, which must not be mistaken for it. */
    private static boolean endsWithReason(String text, String reason) {
        return text.equals(reason)
                || text.endsWith(": " + reason)
                || text.endsWith(" (" + reason + ")"); // as java.io writes it
    }

    private static String text(Throwable error) {
        try {
            return String.valueOf(
                    error instanceof FileSystemException named
                            ? named.getReason()
                            : error.getMessage());
        } catch (Throwable e) {
            return ""; // an application's exception may throw from getMessage
        }
    }

    /** Returns whether no descriptor is free at this moment. */
    private static boolean probe() {
        try {
            FileChannel.open(PROBE).close();
            return false;
        } catch (IOException e) {
            if (e.getClass() != FileSystemException.class || !Files.exists(PROBE)) {
                return false;
            }
            localReason = text(e);
            return true;
        }
    }
}
