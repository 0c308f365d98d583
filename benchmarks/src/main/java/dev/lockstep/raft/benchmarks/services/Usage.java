package dev.lockstep.raft.benchmarks.services;

/** What one or more processes have used: four totals, and three peaks of a single process. */
record Usage(
        long writtenBytes,
        long cpuNanos,
        long applyCpuNanos,
        long timerCpuNanos,
        long heapBytes,
        long directBytes,
        long residentBytes) {
    static final Usage NONE = new Usage(0, 0, 0, 0, 0, 0, 0);

    Usage plus(Usage other) {
        return new Usage(
                writtenBytes + other.writtenBytes,
                cpuNanos + other.cpuNanos,
                applyCpuNanos + other.applyCpuNanos,
                timerCpuNanos + other.timerCpuNanos,
                Math.max(heapBytes, other.heapBytes),
                Math.max(directBytes, other.directBytes),
                Math.max(residentBytes, other.residentBytes));
    }

    /** Subtracts the earlier totals, and keeps the peaks. */
    Usage since(Usage earlier) {
        return new Usage(
                writtenBytes - earlier.writtenBytes,
                cpuNanos - earlier.cpuNanos,
                applyCpuNanos - earlier.applyCpuNanos,
                timerCpuNanos - earlier.timerCpuNanos,
                heapBytes,
                directBytes,
                residentBytes);
    }
}
