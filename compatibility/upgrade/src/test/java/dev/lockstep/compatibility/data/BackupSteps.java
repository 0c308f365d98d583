package dev.lockstep.compatibility.data;

import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.harness.client.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The steps that concern a host's scheduled backups. Their answers omit the times of the sets. */
record BackupSteps(ScheduledBackups backups) {
    /**
     * Waits until the host's directory holds exactly these sets, and describes the last good one.
     */
    String awaitSets(List<String> names) throws InterruptedException {
        Await.until(
                () -> "the sets are " + sets() + ", not " + names + ": " + backups.status(),
                () -> sets().equals(names));
        return "last good %s of %s, failure %s"
                .formatted(
                        nameOf(Objects.requireNonNull(backups.status().lastGoodSet())),
                        backups.savedGroups().stream().map(each -> each.name()).sorted().toList(),
                        backups.status().lastFailure());
    }

    private List<String> sets() {
        Path good = backups.status().lastGoodSet();
        if (good == null) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(good.getParent())) {
            return files.map(BackupSteps::nameOf)
                    .filter(name -> !name.startsWith("."))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String nameOf(Path set) {
        return set.getFileName().toString().replaceAll("^0+|-.*Z", "");
    }
}
