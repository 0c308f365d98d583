package dev.lockstep.raft.storage.meta;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.storage.io.DiskIo;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Marks each replica whose state has failed a comparison with an empty file, {@code differs-KEY}.
 * As for {@link FaultFiles}, the name is the record. Not thread-safe.
 */
public final class DifferenceFiles {
    private static final String PREFIX = "differs-";

    private final DiskIo disk;
    private final Set<String> names = new TreeSet<>();

    /**
     * @param files the names of all files on the disk
     */
    public DifferenceFiles(DiskIo disk, List<String> files) {
        this.disk = disk;
        files.stream().filter(name -> name.startsWith(PREFIX)).forEach(names::add);
    }

    public boolean isMarked(GroupId group) {
        return !names.isEmpty() && names.contains(nameOf(group));
    }

    /** Durably sets or clears the mark. It can be repeated after a failure. */
    public void mark(GroupId group, boolean differs) throws IOException {
        String name = nameOf(group);
        boolean exists = disk.list().contains(name);
        if (differs && !exists) {
            disk.create(name).close();
        } else if (exists && !differs) {
            disk.delete(name);
        }
        disk.syncDirectory();
        if (differs) {
            names.add(name);
        } else {
            names.remove(name);
        }
    }

    private static String nameOf(GroupId group) {
        return PREFIX + String.format(Locale.ROOT, "%016x", group.key());
    }
}
