package dev.lockstep.raft.testkit.contract;

import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.SnapshotStore;
import dev.lockstep.raft.spi.Storage;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a {@link Storage}, its {@link LogStore} and its {@link SnapshotStore} against their
 * Javadoc. Extend this class in a JUnit Jupiter test and implement {@link #storage}.
 *
 * <p>The durability tests are skipped unless you also override {@link #crash} and {@link
 * #failNextSync}. Corruption of stored data and full disks are not tested.
 */
@Timeout(120)
public abstract class StorageContract {
    /** Creates the test instance. */
    protected StorageContract() {}

    /**
     * Returns the storage under test. Called before each {@link Storage#open}, as a new process
     * would.
     *
     * @param directory a temporary directory that is empty when a test starts. All calls with one
     *     directory must refer to the same data; a storage without files can use it as a key
     */
    protected abstract Storage storage(Path directory) throws Exception;

    /**
     * Simulates a power loss: discards some or all unsynced data and releases the storage's lock.
     * The store is neither used nor closed afterwards. The default skips the calling test.
     */
    protected void crash(LogStore store) throws Exception {
        Assumptions.abort("override StorageContract.crash to test durability");
    }

    /**
     * Makes the device under the store fail its next sync with an I/O error, and work again
     * afterwards. The default skips the calling test.
     */
    protected void failNextSync(LogStore store) throws Exception {
        Assumptions.abort("override StorageContract.failNextSync to test I/O failures");
    }

    @Nested
    final class Identity extends IdentityCases {
        Identity() {
            super(StorageContract.this);
        }
    }

    @Nested
    final class Log extends LogCases {
        Log() {
            super(StorageContract.this);
        }
    }

    @Nested
    final class Snapshots extends SnapshotCases {
        Snapshots() {
            super(StorageContract.this);
        }
    }

    @Nested
    final class Faults extends FaultCases {
        Faults() {
            super(StorageContract.this);
        }
    }

    @Nested
    final class Durability extends DurabilityCases {
        Durability() {
            super(StorageContract.this);
        }
    }
}
