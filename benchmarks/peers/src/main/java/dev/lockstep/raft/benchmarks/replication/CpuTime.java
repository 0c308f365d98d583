package dev.lockstep.raft.benchmarks.replication;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The user and system time of some processes.
 *
 * @param compiling the part spent in JIT compiler threads, or zero without {@link #PER_THREAD}
 * @param threads the time of each other thread, by its ID
 */
public record CpuTime(Duration total, Duration compiling, Map<String, Duration> threads) {
    /** Whether the operating system reports the time of each thread. */
    static final boolean PER_THREAD = Files.isDirectory(Path.of("/proc/self/task"));

    private static final Duration TICK = Duration.ofMillis(10);

    /** The position of the user time after the thread's name. The system time follows it. */
    private static final int USER_TICKS = 11;

    public static CpuTime of(List<ProcessHandle> processes) throws IOException {
        Duration total = Duration.ZERO;
        long ticks = 0;
        Map<String, Duration> threads = new HashMap<>();
        for (ProcessHandle process : processes) {
            Optional<Duration> time = process.info().totalCpuDuration();
            if (time.isEmpty()) {
                throw new IOException("cannot read the CPU time of process " + process.pid());
            }
            total = total.plus(time.get());
            ticks += PER_THREAD ? readThreads(process, threads) : 0;
        }
        return new CpuTime(total, TICK.multipliedBy(ticks), threads);
    }

    /** Returns the total time of the processes that have not exited. */
    static Duration ofLiving(List<ProcessHandle> processes) {
        return processes.stream()
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .reduce(Duration.ZERO, Duration::plus);
    }

    public CpuTime minus(CpuTime earlier) {
        Map<String, Duration> since = new HashMap<>(threads);
        since.replaceAll((id, time) -> time.minus(earlier.threads.getOrDefault(id, Duration.ZERO)));
        return new CpuTime(total.minus(earlier.total), compiling.minus(earlier.compiling), since);
    }

    Duration busiestThread() {
        return threads.values().stream().max(Duration::compareTo).orElse(Duration.ZERO);
    }

    public double compilingPercent() {
        return total.isZero() ? 0 : 100.0 * compiling.toNanos() / total.toNanos();
    }

    /** Returns the compilers' ticks, and adds the time of every other thread to the map. */
    private static long readThreads(ProcessHandle process, Map<String, Duration> others)
            throws IOException {
        long ticks = 0;
        Path tasks = Path.of("/proc", Long.toString(process.pid()), "task");
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(tasks)) {
            for (Path thread : threads) {
                Path stat = thread.resolve("stat");
                try {
                    String line = Files.readString(stat, StandardCharsets.ISO_8859_1);
                    long compiling = compilerTicks(line);
                    ticks += compiling;
                    others.put(
                            thread.getFileName().toString(),
                            TICK.multipliedBy(ticks(line) - compiling));
                } catch (IOException e) {
                    // A thread may exit after it is listed. Compiler threads do not.
                    if (Files.exists(stat)) {
                        throw e;
                    }
                }
            }
        }
        return ticks;
    }

    /** Parses a thread's {@code stat} file, in which Linux cuts the name to 15 characters. */
    static long compilerTicks(String stat) {
        return stat.contains(" CompilerThre)") ? ticks(stat) : 0;
    }

    private static long ticks(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return Long.parseLong(fields[USER_TICKS]) + Long.parseLong(fields[USER_TICKS + 1]);
    }
}
