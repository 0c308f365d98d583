package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.model.HostFinding.Severity;
import dev.lockstep.raft.runtime.logging.Phrases;
import dev.lockstep.raft.runtime.monitor.GroupView;
import dev.lockstep.raft.spi.Directories;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.StoreReport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** Checks the stores of durable state machines: their data, volumes and permissions. */
public final class StoreCheck {
    private final Supplier<Map<String, GroupView>> groups;
    private final Callable<List<LogStore.Volume>> logVolumes;
    private final VolumeProbe<List<HostFinding>> probe;
    private volatile Map<String, Path> directories = Map.of();

    /** Creates the check. {@link VolumeCheck} covers the volumes of the log. */
    public StoreCheck(
            String threadName,
            Supplier<Map<String, GroupView>> groups,
            Callable<List<LogStore.Volume>> logVolumes) {
        this.groups = groups;
        this.logVolumes = logVolumes;
        probe = new VolumeProbe<>(threadName, this::sample);
    }

    public List<HostFinding> run() {
        Map<String, Path> found = new TreeMap<>();
        Map<String, String> corrupt = new TreeMap<>();
        List<HostFinding> findings = new ArrayList<>();
        groups.get()
                .forEach(
                        (name, view) -> {
                            StoreReport report = view.storeReport();
                            view.storeFindings().forEach(each -> findings.add(inGroup(name, each)));
                            if (report.directory() != null) {
                                found.put(name, report.directory());
                            }
                            if (report.corruption() != null) {
                                corrupt.put(name, report.corruption());
                            }
                        });
        directories = found;
        if (!corrupt.isEmpty()) {
            findings.add(
                    FaultCheck.finding(
                            Severity.CRITICAL,
                            "STORE_CORRUPT",
                            "the state machine's store is corrupt: "
                                    + corrupt.values().iterator().next(),
                            List.copyOf(corrupt.keySet())));
        }
        try {
            findings.addAll(found.isEmpty() ? List.of() : probe.get());
        } catch (IOException e) {
            findings.addAll(VolumeCheck.failure(e));
        }
        return findings;
    }

    private static HostFinding inGroup(String name, HostFinding finding) {
        return new HostFinding(
                finding.check(),
                finding.severity(),
                finding.code(),
                name,
                Phrases.groups(List.of(name)) + ": " + finding.message(),
                finding.remedy());
    }

    private List<HostFinding> sample() throws Exception {
        List<HostFinding> findings = new ArrayList<>();
        List<Path> checked = new ArrayList<>();
        for (LogStore.Volume volume : logVolumes.call()) {
            if (volume.directory() != null) {
                checked.add(volume.directory());
            }
        }
        Set<Object> devices = new HashSet<>();
        Map<String, Path> open = new TreeMap<>();
        for (Map.Entry<String, Path> store : directories.entrySet()) {
            Path directory = store.getValue();
            try {
                if (devices.add(deviceOf(directory))
                        && checked.stream().noneMatch(d -> Directories.shareSpace(d, directory))) {
                    checked.add(directory);
                    findings.add(space(store.getKey(), directory.toFile()));
                }
            } catch (NoSuchFileException replacedMeanwhile) {
                continue;
            }
            if (PermissionCheck.run(directory).isAlarm()) {
                open.put(store.getKey(), directory);
            }
        }
        if (!open.isEmpty()) {
            // No alarm: every store that release 0.5 created is like this.
            findings.add(
                    HostFinding.notChecked(
                            PermissionCheck.NAME,
                            Phrases.groups(List.copyOf(open.keySet()))
                                    + ": the store in "
                                    + open.values().iterator().next()
                                    + " is open to all local users. Unless that is intended, run"
                                    + " 'chmod o-rwx' on the store's directory"));
        }
        return findings;
    }

    /** Identifies a directory's device, if possible without the costly read of the mount table. */
    private static Object deviceOf(Path directory) throws IOException {
        return directory.getFileSystem().supportedFileAttributeViews().contains("unix")
                ? Files.getAttribute(directory, "unix:dev")
                : Files.getFileStore(directory);
    }

    private static HostFinding space(String group, File directory) {
        return VolumeCheck.space(
                "the store volume of group " + group,
                directory.getUsableSpace(),
                directory.getTotalSpace());
    }
}
