package dev.lockstep.raft.storage.tools;

import dev.lockstep.raft.spi.HostIdentity;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.storage.FileStorage;
import dev.lockstep.raft.storage.StorageInspection;
import dev.lockstep.raft.storage.StoredDamage;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a stopped host. It is locked until closed, so that a tool and a host never use it at the same time.
 */
final class Directory implements Closeable {
    private static final int VIEW_SEGMENT_BYTES = 8 << 10;

    private final Path path;
    private final Closeable lock;
    private @Nullable Survey survey;

    private Directory(Path path, Closeable lock) {
        this.path = path;
        this.lock = lock;
    }

/** Opens a directory with a shared lock. Creates no file, so the directory may be read-only. */
static Directory reading(Path path) throws IOException {
checkThere(path);
try { return lock(path, true); } catch (NoSuchFileException e) {
return new Directory(path, () -> {}); // no host has ever used it
}}

/** Opens a directory with an exclusive lock, for commands that change or retire it. */
static Directory leaving(Path path) throws IOException {
checkThere(path);
return lock(path, false);
}

/** Opens a directory on a failing disk. If the disk is not writable, falls back to a shared lock, which also excludes hosts, and then to no lock and a warning. */
static Directory rescuing(Path path, Terminal terminal) throws IOException {
try { return leaving(path); } catch (Refused e) { throw e; } catch (IOException unwritable) {
try { return reading(path); } catch (Refused e) { throw e; } catch (IOException e) {
terminal.say("Cannot lock %s (%s). MAKE SURE THAT NO HOST IS RUNNING IN IT: " + "its writes would be missing from the copy.", path, e.getMessage());
return new Directory(path, () -> {});
}}}

private static Directory lock(Path path, boolean shared) throws IOException {
Closeable lock = StorageInspection.lock(path, shared);
if (lock == null) { throw new Refused(path + " is in use: a host or another tool holds its lock. Nothing was " + "read or changed. Stop the host first; the files of a running host " + "cannot be read consistently."); }
return new Directory(path, lock);
}

    private static void checkThere(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            throw new Refused(path + " is not a directory");
        }
    }

    Path path() {
        return path;
    }

    ViewDisk view() throws IOException {
        return ViewDisk.of(path);
    }

    /**
     * Reads the host's identity.
     * @throws IOException if the identity file is missing or corrupt
     */
    HostIdentity identity() throws IOException {
        HostIdentity identity = StorageInspection.identity(view());
        if (identity == null) {
            throw new Refused(
                    path + " has no identity file, so its owner is unknown and no host can " + "start from it. If this tool retired the directory, the file '" + Audit.FILE + "' records that, and the identity is in '" + NewDirectory.RETIRED + "'. Nothing was changed.");
        }
        return identity;
    }

    Survey survey() throws IOException {
        Survey known = survey;
        if (known == null) {
            known = new Survey();
            StorageInspection.walk(view(), identity().incarnation(), known);
            survey = known;
        }
        return known;
    }

    /**
     * Opens the log with the same recovery as a host. After corruption, each replica reports its own losses, if any; see {@link Groups#whole}.
     * @throws dev.lockstep.raft.model.StorageException if a host would refuse to open the log
     */
    LogStore open() throws IOException {
        HostIdentity identity = identity();
        return storage(view()).open(identity.cluster(), identity.node());
    }

    /**
     * Opens the part of the log before the first corruption that loses data.
     */
    LogStore openBeforeDamage() throws IOException {
        @Nullable StoredDamage first =
                survey().damages().stream().filter(StoredDamage::isLoss).findFirst().orElse(null);
        ViewDisk view = first == null ? view() : ViewDisk.before(path, first.file(), first.from());
        if (first != null && StorageInspection.segments(view).isEmpty()) {
            throw new Refused(
                    "the log has no data before the first damage, in " + first.file());
        }
        HostIdentity identity = identity();
        return StorageInspection.openBeginning(storage(view), identity.cluster(), identity.node());
    }

    private static FileStorage storage(ViewDisk view) {
        return FileStorage.on(view, new SecureRandom()).withSegmentBytes(VIEW_SEGMENT_BYTES);
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
