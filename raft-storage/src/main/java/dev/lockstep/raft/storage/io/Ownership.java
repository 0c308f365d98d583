package dev.lockstep.raft.storage.io;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Explains a denied access by the owners of the file and of this process. */
public final class Ownership {
    private Ownership() {}

    /** Returns an exception for the same file that names the remedy. */
    public static AccessDeniedException explain(AccessDeniedException denied) {
        Path existing =
                denied.getFile() == null ? null : Path.of(denied.getFile()).toAbsolutePath();
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (existing == null || denied.getReason() != null) {
            return denied;
        }
        // Containers often run as a user that has no name.
        String user = ownerOf(Path.of("/proc/self"), System.getProperty("user.name"));
        AccessDeniedException explained =
                new AccessDeniedException(
                        denied.getFile(),
                        denied.getOtherFile(),
                        "permission denied. The host runs as user "
                                + user
                                + ", and the owner of "
                                + existing
                                + " is "
                                + ownerOf(existing, "unknown")
                                + ". No data is lost. Let that user write to the host's directory"
                                + " and its files, with 'chown -R' or, in Kubernetes, with"
                                + " securityContext.fsGroup");
        explained.initCause(denied);
        return explained;
    }

    private static String ownerOf(Path file, String otherwise) {
        try {
            return Files.getOwner(file).getName();
        } catch (IOException | UnsupportedOperationException e) {
            return otherwise;
        }
    }
}
