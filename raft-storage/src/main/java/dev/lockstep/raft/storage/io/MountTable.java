package dev.lockstep.raft.storage.io;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Tells whether a path is on a read-only mount. {@link FileStore#isReadOnly} cannot on Linux: it
 * finds mounts by their device, so for a bind mount it may report the flag of the enclosing mount.
 */
final class MountTable {
    private static final Path MOUNTS = Path.of("/proc/self/mounts");

    private MountTable() {}

    static boolean isReadOnly(Path path) throws IOException {
        if (!path.getFileSystem().equals(FileSystems.getDefault()) || !Files.exists(MOUNTS)) {
            return Files.getFileStore(path).isReadOnly();
        }
        String table = new String(Files.readAllBytes(MOUNTS), StandardCharsets.UTF_8);
        return isReadOnly(path.toRealPath().toString(), table);
    }

    /** The innermost mount decides, and of several at one mount point the last. */
    static boolean isReadOnly(String realPath, String table) {
        String escaped =
                realPath.replace("\\", "\\134")
                        .replace(" ", "\\040")
                        .replace("\t", "\\011")
                        .replace("\n", "\\012");
        int longest = 0;
        boolean readOnly = false;
        for (String line : table.lines().toList()) {
            String[] fields = line.split(" ", -1); // source, mount point, type, options
            if (fields.length >= 4) {
                String prefix = fields[1].equals("/") ? "/" : fields[1] + "/";
                if (prefix.length() >= longest && (escaped + "/").startsWith(prefix)) {
                    longest = prefix.length();
                    readOnly = List.of(fields[3].split(",", -1)).contains("ro");
                }
            }
        }
        return readOnly;
    }
}
