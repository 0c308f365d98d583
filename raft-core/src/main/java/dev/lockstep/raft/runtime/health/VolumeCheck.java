package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.StorageException;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.spi.LogStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Checks that the storage's volumes are present, have free space and are closed to other users. */
public final class VolumeCheck {
    private static final String DISK = "disk";
    private static final String PERMISSIONS = PermissionCheck.NAME;
    private static final long MIN_FREE_BYTES = 1L << 30;

    /** Beyond this, a small percentage of a large volume is no reason to warn. */
    private static final long AMPLE_FREE_BYTES = 100L << 30;

    /** A busy volume can miss one probe. One that misses a whole scrape interval is hung. */
    private static final long HUNG_MILLIS = 10_000;

    private record Sample(List<LogStore.Volume> volumes, List<HostFinding> findings) {}

    private final VolumeProbe<Sample> probe;

    public VolumeCheck(String threadName, Callable<List<LogStore.Volume>> volumes) {
        probe = new VolumeProbe<>(threadName, () -> sample(volumes.call()));
    }

    /** Returns the volumes, or throws if they fail or take more than a second. */
    public List<LogStore.Volume> volumes() throws IOException {
        return probe.get().volumes();
    }

    public List<HostFinding> run() {
        try {
            return probe.get().findings();
        } catch (IOException e) {
            return failure(e);
        }
    }

    static List<HostFinding> failure(IOException e) {
        List<HostFinding> findings = new ArrayList<>();
        boolean mayBeBusy =
                e instanceof VolumeProbe.Unresponsive slow
                        ? slow.waitedMillis < HUNG_MILLIS
                        : e instanceof InterruptedIOException;
        if (e instanceof StorageException known) {
            findings.add(FaultCheck.finding(known.fault(), List.of()));
        } else if (!mayBeBusy) {
            findings.add(
                    HostFinding.critical(
                            DISK,
                            "the free space cannot be read: " + e.getMessage(),
                            "Check that the log, snapshot and store volumes are mounted and respond."));
        }
        String reason = mayBeBusy ? "a volume did not respond in time" : "a volume cannot be read";
        findings.add(HostFinding.notChecked(DISK, reason));
        findings.add(HostFinding.notChecked(PERMISSIONS, reason));
        return findings;
    }

    private static Sample sample(List<LogStore.Volume> volumes) {
        List<HostFinding> findings = new ArrayList<>();
        for (LogStore.Volume volume : volumes) {
            findings.add(space(volume));
            Path directory = volume.directory();
            findings.add(
                    directory == null
                            ? HostFinding.notChecked(PERMISSIONS, "the storage names no directory")
                            : PermissionCheck.run(directory));
        }
        if (volumes.isEmpty()) {
            findings.add(HostFinding.notChecked(DISK, "the storage does not report free space"));
            findings.add(HostFinding.notChecked(PERMISSIONS, "the storage names no directory"));
        }
        return new Sample(volumes, findings);
    }

    static HostFinding space(LogStore.Volume volume) {
        return space(
                "the " + volume.contents() + " volume", volume.usableBytes(), volume.totalBytes());
    }

    static HostFinding space(String name, long usableBytes, long totalBytes) {
        if (totalBytes <= 0) {
            return HostFinding.notChecked(DISK, name + " does not report its size");
        }
        String message =
                name + " has " + Phrases.size(usableBytes) + " free of " + Phrases.size(totalBytes);
        long wanted = Math.max(MIN_FREE_BYTES, Math.min(totalBytes / 10, AMPLE_FREE_BYTES));
        return usableBytes >= wanted
                ? HostFinding.ok(DISK, message)
                : HostFinding.warning(
                        DISK,
                        message,
                        "Enlarge the volume or remove other files from it, until at least "
                                + Phrases.size(wanted)
                                + " is free. Never delete Lockstep's own files.");
    }
}
