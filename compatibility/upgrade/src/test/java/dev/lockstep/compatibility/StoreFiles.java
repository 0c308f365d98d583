package dev.lockstep.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The directory of a {@code raft-rocksdb} store, as docs/reference/rocksdb.md specifies it. */
record StoreFiles(Path root) {
    /** Returns the store of the host with this data directory. */
    static StoreFiles beside(Path data) {
        return new StoreFiles(data.resolveSibling(data.getFileName() + ".store"));
    }

    /** Returns the current database, which a restore or a rebuild replaces. */
    Path database() throws IOException {
        return root.resolve(Files.readString(root.resolve("ACTIVE")).strip());
    }
}
