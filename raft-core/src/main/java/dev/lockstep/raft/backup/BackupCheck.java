package dev.lockstep.raft.backup;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.runtime.health.PermissionCheck;
import dev.lockstep.raft.runtime.health.VolumeProbe;
import dev.lockstep.raft.runtime.logging.Phrases;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Checks that a host's scheduled backups succeed, and who can read them. */
final class BackupCheck implements Supplier<List<HostFinding>> {
    private static final String NAME = "backup";

    private final Supplier<BackupStatus> status;
    private final VolumeProbe<List<HostFinding>> permissions;

    BackupCheck(String threadName, Supplier<BackupStatus> status) {
        this.status = status;
        permissions = new VolumeProbe<>(threadName, this::checkPermissions);
    }

    private List<HostFinding> checkPermissions() throws IOException {
        BackupStatus now = status.get();
        Path newest = now.lastGoodSet();
        List<HostFinding> findings = new ArrayList<>(List.of(PermissionCheck.run(sets())));
        if (newest != null) {
            findings.addAll(PermissionCheck.sharing(now.directory(), sets(), newest));
        }
        return findings;
    }

    private Path sets() {
        BackupStatus now = status.get();
        Path set = now.lastGoodSet();
        return set == null ? now.directory() : Objects.requireNonNull(set.getParent());
    }

    @Override
    public List<HostFinding> get() {
        BackupStatus now = status.get();
        if (now.lastGoodSet() == null) {
            return List.of(schedule(now));
        }
        try {
            return Stream.concat(Stream.of(schedule(now)), permissions.get().stream()).toList();
        } catch (IOException e) {
            return List.of(
                    schedule(now),
                    HostFinding.notChecked("permissions", sets() + ": " + e.getMessage()));
        }
    }

    static HostFinding schedule(BackupStatus backup) {
        boolean hasSet = backup.lastGoodSet() != null;
        String age = Phrases.duration((double) backup.age().toMillis());
        String message =
                (hasSet
                                ? "the last good scheduled backup is " + age + " old"
                                : "there is no good scheduled backup " + age + " after the start")
                        + "; the interval is "
                        + Phrases.duration((double) backup.interval().toMillis());
        if (backup.lastFailure() != null) {
            return HostFinding.warning(
                    NAME,
                    message + ". The last attempt failed: " + backup.lastFailure(),
                    "Remove the cause; the node tries again by itself. Until then, run"
                            + " 'lockstep backup DIRECTORY --all-groups'.");
        } else if (backup.age().compareTo(backup.interval().multipliedBy(hasSet ? 2 : 1)) > 0) {
            return HostFinding.warning(
                    NAME,
                    message,
                    "Run 'lockstep backup DIRECTORY --all-groups' now, and look in the"
                            + " node's log for a backup that is slow or stuck.");
        }
        return hasSet
                ? HostFinding.ok(NAME, message)
                : HostFinding.notChecked(NAME, "the first scheduled backup has not completed yet");
    }
}
