package dev.lockstep.raft.rocksdb;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The first corruption found in a database. The file {@code CORRUPT} keeps its description, and the
 * next start verifies the table file that it names. So a restart does not hide damage, but ends a
 * false alarm. Thread-safe.
 */
final class Corruption {
    /** Follows the error of a store that is too corrupt to open, which a reset would need. */
    static final String UNOPENED_ADVICE =
            ". The store is corrupt. Keep it, because it may be the last copy. If a"
                    + " backup from another replica succeeds, move the store away, restart and run"
                    + " 'lockstep reset NODE --group GROUP'";

    private static final Logger LOG = LoggerFactory.getLogger(Corruption.class);
    private static final Pattern TABLE_FILE = Pattern.compile("[0-9]+\\.sst");

    private final Path database;
    private final Path record;
    private volatile @Nullable String description;

    Corruption(Path database) {
        this.database = database;
        record = database.resolve("CORRUPT");
    }

    @Nullable String description() {
        return description;
    }

    /** Verifies the file that was found corrupt before the database was opened. */
    void recheck() {
        try {
            if (Files.exists(record)) {
                Matcher name =
                        TABLE_FILE.matcher(Files.readString(record, StandardCharsets.ISO_8859_1));
                boolean isSettled = !name.find() || verify(name.group());
                if (isSettled && description == null) {
                    Files.delete(record);
                }
            }
        } catch (IOException e) {
            LOG.warn("Cannot check the recorded corruption of {}", database, e);
        }
    }

    /**
     * Records the damage in a table file, if the database has one of that name. Returns whether the
     * file is intact or gone.
     */
    boolean verify(String name) {
        try {
            StoreDirectory.verify(database.resolve(name));
            return true;
        } catch (IOException e) {
            if (e.getCause() instanceof RocksDBException cause) {
                onError(cause);
            }
            return Files.notExists(database.resolve(name));
        }
    }

    /** Records an error, if it shows that stored data is damaged. */
    synchronized void onError(RocksDBException error) {
        Status status = error.getStatus();
        String message = String.valueOf(error.getMessage());
        boolean isDamage =
                status != null
                        && (status.getCode() == Status.Code.Corruption
                                || message.contains("While pread"));
        if (isDamage && description == null) {
            description = message;
            try {
                Files.writeString(record, message);
            } catch (IOException e) {
                LOG.warn("Cannot record the corruption of {} for the next start", database, e);
            }
        }
    }
}
