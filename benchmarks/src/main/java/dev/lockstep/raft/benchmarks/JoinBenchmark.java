package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Grows the state of a group on three host processes with default options, then adds a fourth under
 * steady writes. It runs at a quarter of the size first, to compare the heap use. Exits with 1
 * after an election, a failed write during the join, more than one installed snapshot, or more than
 * three snapshot bytes per command byte.
 *
 * <p>Arguments: a directory, the state in GiB (default 4), and the writes in MiB/s (default 8).
 *
 * <p>The hosts run with {@code -Xmx256m}, and writes have 4 KiB. The state machine generates its
 * contents for each snapshot and checks them on restore, so the heap holds only the library's data.
 * The live heap is sampled after a full collection every 2 s.
 */
public final class JoinBenchmark {
    private static final double MIB = 1 << 20;
    private static final int HEAP_MIB = 256;
    private static final int DISK_PER_STATE_BYTE = 10;
    private static final int POLL_MILLIS = 200;
    private static final int POLLS_PER_HEAP_SAMPLE = 10;
    private static final int MAX_JOIN_SECONDS = 1800;

    private final List<HostProcess> hosts = new CopyOnWriteArrayList<>();
    private final List<String> peers = HostProcess.peers(4);
    private final Path directory;

    private JoinBenchmark(Path parent) throws IOException {
        directory = Files.createTempDirectory(parent, "join");
    }

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Path parent = Files.createDirectories(Path.of(arguments[0]));
        long stateBytes = (long) (number(arguments, 1, 4) * 1024 * MIB);
        long bytesPerSecond = (long) (number(arguments, 2, 8) * MIB);
        if (stateBytes < MIB || bytesPerSecond < 1) {
            throw new IllegalArgumentException(
                    "the state must be at least 1 MiB, and the write rate positive");
        }
        long needed = DISK_PER_STATE_BYTE * stateBytes;
        if (Files.getFileStore(parent).getUsableSpace() < needed) {
            throw new IOException(parent + " needs " + (needed >> 20) + " MiB of free space");
        }
        boolean passed = true;
        for (long bytes : new long[] {stateBytes / 4, stateBytes}) {
            JoinBenchmark benchmark = new JoinBenchmark(parent);
            Runtime.getRuntime().addShutdownHook(new Thread(benchmark::cleanUp));
            passed &= benchmark.run(bytes, bytesPerSecond);
            benchmark.cleanUp();
        }
        System.exit(passed ? 0 : 1);
    }

    private static double number(String[] arguments, int at, double otherwise) {
        return arguments.length > at ? Double.parseDouble(arguments[at]) : otherwise;
    }

    private boolean run(long stateBytes, long bytesPerSecond)
            throws IOException, InterruptedException {
        for (int i = 1; i <= 3; i++) {
            start("n" + i, peers.subList(0, 3));
        }
        for (HostProcess host : hosts) {
            host.response();
        }
        HostProcess leader = hosts.get(0);
        for (HostProcess host : hosts) {
            leader = ask(host, "leads") == 1 ? host : leader;
        }
        long termBefore = term();
        long begin = System.nanoTime();
        long grown = ask(leader, "grow " + stateBytes);
        double ratio = (double) ask(leader, "snapshot-bytes") / ask(leader, "command-bytes");
        long elections = term() - termBefore;
        System.out.printf(
                Locale.ROOT,
                "%,.0f MiB of state, grown in %.1f s: %.2f snapshot bytes per command byte; elections: %d%n",
                grown / MIB,
                secondsSince(begin),
                ratio,
                elections);
        return join(leader, bytesPerSecond) && elections == 0 && ratio <= 3;
    }

    /** Ends when the new node votes and has applied what the leader had one poll earlier. */
    private boolean join(HostProcess leader, long bytesPerSecond)
            throws IOException, InterruptedException {
        long termBefore = term();
        long bytesBefore = ask(leader, "command-bytes");
        long failedBefore = ask(leader, "write " + bytesPerSecond);
        long begin = System.nanoTime();
        HostProcess joiner = start(JoinHost.NEW_NODE, peers);
        joiner.response();
        long leaderHeap = 0;
        long joinerHeap = 0;
        boolean joined = false;
        for (int poll = 0; !joined && secondsSince(begin) < MAX_JOIN_SECONDS; poll++) {
            long target = ask(leader, "applied");
            Thread.sleep(POLL_MILLIS);
            joined = ask(joiner, "votes") == 1 && ask(joiner, "applied") >= target;
            if (joined || poll % POLLS_PER_HEAP_SAMPLE == 0) {
                leaderHeap = Math.max(leaderHeap, ask(leader, "heap"));
                joinerHeap = Math.max(joinerHeap, ask(joiner, "heap"));
            }
        }
        double seconds = secondsSince(begin);
        long elections = term() - termBefore;
        long installed = ask(joiner, "installed");
        long failed = ask(leader, "failed") - failedBefore;
        System.out.printf(
                Locale.ROOT,
                "  %s after %.1f s under %.1f MiB/s; snapshots installed: %d (%,.0f MiB); elections: %d; failed writes: %d%n"
                        + "  peak live heap, of %d MiB: leader %.1f MiB, new node %.1f MiB%n",
                joined ? "joined" : "NOT joined",
                seconds,
                (ask(leader, "command-bytes") - bytesBefore) / MIB / seconds,
                installed,
                ask(joiner, "last-snapshot-bytes") / MIB,
                elections,
                failed,
                HEAP_MIB,
                leaderHeap / MIB,
                joinerHeap / MIB);
        return joined && elections == 0 && installed == 1 && failed == 0;
    }

    private HostProcess start(String node, List<String> known) throws IOException {
        HostProcess host = HostProcess.start(JoinHost.class, node, directory, known, HEAP_MIB);
        hosts.add(host);
        return host;
    }

    private long term() throws IOException {
        long highest = 0;
        for (HostProcess host : hosts) {
            highest = Math.max(highest, ask(host, "term"));
        }
        return highest;
    }

    private static long ask(HostProcess host, String command) throws IOException {
        return Long.parseLong(host.ask(command));
    }

    private static double secondsSince(long beginNanos) {
        return (System.nanoTime() - beginNanos) / 1e9;
    }

    private synchronized void cleanUp() {
        hosts.forEach(host -> host.jvm().kill());
        try {
            DiskUsage.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
