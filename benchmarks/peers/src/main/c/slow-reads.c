/*
 * Preloaded into a node, adds 0.4 ms to each random read of a RocksDB table file, as a cloud disk does. Reads do not
 * delay each other. A read that continues the previous one is free, because the kernel would have read ahead.
 * The delay starts when the file slow-reads appears in the parent of the working directory.
 */
#define _GNU_SOURCE
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define DESCRIPTORS 65536

static _Atomic off64_t next_offset[DESCRIPTORS];

static int has_started(void) {
    static _Atomic int started;
    return started || (started = access("../slow-reads", F_OK) == 0);
}

static int is_table_file(int fd) {
    char link[32], path[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path);
    return length > 4 && memcmp(path + length - 4, ".sst", 4) == 0;
}

ssize_t pread64(int fd, void *buffer, size_t count, off64_t offset) {
    int continues = atomic_exchange(&next_offset[(unsigned) fd % DESCRIPTORS], offset + count) == offset;
    if (!continues && has_started() && is_table_file(fd)) {
        static _Thread_local int is_exact;
        if (!is_exact) {
            is_exact = prctl(PR_SET_TIMERSLACK, 1) == 0; /* the default would add up to 50 microseconds */
        }
        nanosleep(&(struct timespec) {0, 400000}, NULL);
    }
    return syscall(SYS_pread64, fd, buffer, count, offset);
}

ssize_t pread(int fd, void *buffer, size_t count, off_t offset) {
    return pread64(fd, buffer, count, offset);
}
