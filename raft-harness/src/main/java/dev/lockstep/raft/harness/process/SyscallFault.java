package dev.lockstep.raft.harness.process;

import java.nio.file.Path;
import java.util.List;

/**
 * A failure or delay of system calls.
 *
 * @param calls the comma-separated system calls
 * @param effect the effect in the syntax of {@code strace --inject}, such as {@code error=EIO}
 * @param files the affected files, or empty for all
 */
record SyscallFault(String calls, String effect, List<Path> files) {
    /**
     * Refuses overwrites too, as a full copy-on-write file system does. Sockets use other calls.
     */
    static final SyscallFault FULL_DISK =
            new SyscallFault("pwrite64,pwritev,fallocate", "error=ENOSPC", List.of());

    static final SyscallFault FAILED_FSYNC =
            new SyscallFault("fsync,fdatasync", "error=EIO", List.of());
}
