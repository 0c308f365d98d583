package dev.lockstep.raft.storage;

import dev.lockstep.raft.storage.io.DiskIo;

/** Opens {@link DiskAdapters} to the tests of the internal packages. */
public final class TestDisks {
    private TestDisks() {}

    public static DiskIo internal(Disk disk) {
        return DiskAdapters.internal(disk);
    }

    public static DiskIo.File internal(Disk.File file) {
        return DiskAdapters.internal(file);
    }

    public static Disk exported(DiskIo disk) {
        return DiskAdapters.exported(disk);
    }
}
