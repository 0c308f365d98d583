package com.example.inventory;

import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.testkit.contract.StorageContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class MyStorageTest extends StorageContract {
    @Override
    protected Storage storage(Path directory) {
        return FileStorage.in(directory).withSegmentBytes(4 << 20); // your storage here
    }
}
