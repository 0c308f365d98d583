package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.storage.FileStorage;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class FileStorageContractTest extends StorageContract {
    @Override
    protected Storage storage(Path directory) {
        return FileStorage.in(directory).withSegmentBytes(64 << 10);
    }
}
