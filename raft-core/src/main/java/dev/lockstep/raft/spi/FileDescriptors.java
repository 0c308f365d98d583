package dev.lockstep.raft.spi;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps a reserve of the process's file descriptors for the storage and for peers: a quarter of the
 * limit, and at most 1,024. A server asks {@link #admitConnection} for each connection that it
 * accepts. Descriptors are counted on Linux only; elsewhere every connection is admitted.
 * Thread-safe.
 */
public final class FileDescriptors {
    private static final long MAX_RESERVE = 1024;

    /** Counting takes time in proportion to the open descriptors, so a count is reused. */
    private static final long RECOUNT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final String LIMIT_LABEL = "Max open files";
    private static final FileDescriptors PROCESS = ofProcess();

    private final long limit;
    private final long maxOpen;
    private final LongSupplier open;
    private final LongSupplier nanoTime;
    private long countedNanos;
    private long allowance;
    private boolean refusing;

    FileDescriptors(long limit, LongSupplier open, LongSupplier nanoTime) {
        this.limit = limit;
        this.maxOpen = limit - Math.min(limit / 4, MAX_RESERVE);
        this.open = open;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns whether a connection that was just accepted leaves the reserve intact. If not, the
     * caller should close it, or another connection in its place.
     */
    public static boolean admitConnection() {
        return PROCESS.admit();
    }

    /** Returns the process's limit, or nothing if it has none or the platform does not tell. */
    public static OptionalLong processLimit() {
        return PROCESS.limit == Long.MAX_VALUE
                ? OptionalLong.empty()
                : OptionalLong.of(PROCESS.limit);
    }

    /** Counts the process's open descriptors. Returns 0 if there is no {@link #processLimit}. */
    public static long countOpen() {
        return Math.min(PROCESS.open.getAsLong(), PROCESS.limit);
    }

    synchronized boolean admit() {
        long nowNanos = nanoTime.getAsLong();
        if (nowNanos - countedNanos >= RECOUNT_NANOS || (allowance <= 0 && !refusing)) {
            countedNanos = nowNanos;
            allowance = maxOpen - open.getAsLong();
            refusing = allowance <= 0;
        }
        return allowance-- > 0;
    }

    private static FileDescriptors ofProcess() {
        File directory = new File("/proc/self/fd");
        long limit = Long.MAX_VALUE;
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/limits"))) {
                if (line.startsWith(LIMIT_LABEL)) {
                    String limits = line.substring(LIMIT_LABEL.length()).strip();
                    limit = Long.parseLong(limits.substring(0, limits.indexOf(' ')));
                }
            }
        } catch (IOException | RuntimeException e) {
            // The limit is unknown or "unlimited".
        }
        return new FileDescriptors(
                limit,
                limit == Long.MAX_VALUE ? () -> 0 : () -> count(directory),
                Clock.SYSTEM::nanoTime);
    }

    /** Listing needs a descriptor itself, so a failure means that none is left. */
    private static long count(File directory) {
        String[] names = directory.list();
        return names == null ? Long.MAX_VALUE : names.length;
    }
}
