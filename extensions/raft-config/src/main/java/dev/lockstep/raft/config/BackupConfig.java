package dev.lockstep.raft.config;

import dev.lockstep.raft.backup.ScheduledBackups;
import java.nio.file.Path;
import java.util.Optional;

/** Reads the {@code backup.*} keys. */
final class BackupConfig {
    private BackupConfig() {}

    /** Returns a new schedule, or empty if none is configured. */
    static Optional<ScheduledBackups> schedule(Settings settings, Path dataDirectory) {
        if (!settings.has("backup.directory")) {
            for (Keys.Key<?> key : Keys.BACKUP) {
                if (settings.has(key.name())) {
                    throw new IllegalArgumentException(
                            settings.require(key.name())
                                    + " has no effect by itself; set backup.directory");
                }
            }
            return Optional.empty();
        }
        Setting setting = settings.require("backup.directory");
        Path directory = setting.as(Values::path);
        if (directory
                .toAbsolutePath()
                .normalize()
                .startsWith(dataDirectory.toAbsolutePath().normalize())) {
            throw new IllegalArgumentException(
                    setting
                            + " is inside storage.directory, so the backups would be lost with the"
                            + " data; choose a directory on another volume");
        }
        return Optional.of(settings.apply(Keys.BACKUP, ScheduledBackups.to(directory)).build());
    }
}
