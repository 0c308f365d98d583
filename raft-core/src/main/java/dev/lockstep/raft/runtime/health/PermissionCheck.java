package dev.lockstep.raft.runtime.health;

import dev.lockstep.raft.model.HostFinding;
import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Checks who can access a host's directories. */
public final class PermissionCheck {
    static final String NAME = "permissions";

    /** The set-group-ID bit, and read and search access for the group. */
    private static final int SHARED_MODE = 02050;

    private PermissionCheck() {}

    /**
     * Warns if all users have access. Access for the group passes: operators grant it on purpose.
     */
    public static HostFinding run(Path directory) {
        return run(directory, System.getenv("KUBERNETES_SERVICE_HOST") != null);
    }

    static HostFinding run(Path directory, boolean inPod) {
        try {
            String mode = mode(directory);
            if (mode.endsWith("---") || hasClosedAncestor(directory)) {
                return HostFinding.ok(NAME, directory + " is closed to other users");
            }
            // An fsGroup leaves a volume's root at 2775 or 2777, which the pod cannot change.
            // Outside a pod, write access would let any user replace the files.
            boolean replaceable = !inPod && mode.endsWith("wx");
            if (isShared(directory) && !replaceable && hasOnlyClosedEntries(directory)) {
                return HostFinding.ok(
                        NAME, "the files in " + directory + " are closed to other users");
            }
            return HostFinding.warning(
                    NAME,
                    directory + " is open to all local users (" + mode + ")",
                    "Run 'chmod o-rwx' on it, or on its entries if it is the root of a"
                            + " pod's volume, also while the node runs. Files that a version"
                            + " before 0.4 wrote there can be read by anyone.");
        } catch (UnsupportedOperationException e) {
            return HostFinding.notChecked(
                    NAME, "the file system of " + directory + " has no POSIX permissions");
        } catch (IOException e) {
            return HostFinding.notChecked(NAME, "the mode of " + directory + " cannot be read");
        }
    }

    /**
     * Warns if a backup volume is shared with a group that cannot read a set. The host cannot
     * repair that: it need not be in the group, and its service may be forbidden to set the bit.
     *
     * @param sets the host's subdirectory of the volume, which may predate the sharing
     */
    public static List<HostFinding> sharing(Path volume, Path sets, Path newest)
            throws IOException {
        try {
            if (!isShared(volume)) {
                return List.of();
            }
            Object group = Files.getAttribute(volume, "unix:gid");
            for (Path each : List.of(sets, newest)) {
                if (!isShared(each) || !group.equals(Files.getAttribute(each, "unix:gid"))) {
                    return List.of(
                            HostFinding.warning(
                                    NAME,
                                    "%s is shared with group %s, but %s is not, so a backup agent cannot read new sets"
                                            .formatted(volume, group, each),
                                    ("Give the node a umask of 027 (UMask= in its systemd unit), and run as root:"
                                                    + " chgrp -R %2$s '%1$s' && chmod -R g+rX '%1$s' &&"
                                                    + " find '%1$s' -type d -exec chmod g+s {} +"
                                                    + " (without an agent, run chmod g-s '%3$s' instead).")
                                            .formatted(
                                                    sets.toAbsolutePath(),
                                                    group,
                                                    volume.toAbsolutePath())));
                }
            }
            return List.of();
        } catch (NoSuchFileException e) {
            return List.of(); // the retention has just deleted the set
        }
    }

    private static boolean hasClosedAncestor(Path directory) throws IOException {
        for (Path each = directory.toRealPath().getParent();
                each != null;
                each = each.getParent()) {
            if (!Files.getPosixFilePermissions(each).contains(PosixFilePermission.OTHERS_EXECUTE)) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasOnlyClosedEntries(Path directory) throws IOException {
        for (Path entry : Directories.list(directory)) {
            try {
                if (!mode(entry).endsWith("---")) {
                    return false;
                }
            } catch (NoSuchFileException e) {
                // The host has deleted it since the listing.
            }
        }
        return true;
    }

    private static boolean isShared(Path directory) throws IOException {
        return directory.getFileSystem().supportedFileAttributeViews().contains("unix")
                && ((int) Files.getAttribute(directory, "unix:mode") & SHARED_MODE) == SHARED_MODE;
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
