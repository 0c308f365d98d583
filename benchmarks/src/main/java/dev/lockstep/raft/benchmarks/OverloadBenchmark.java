package dev.lockstep.raft.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/**
 * Measures goodput under overload, with one group on three local host processes and a client in the
 * leader's process. It finds the peak closed-loop throughput, then offers ten times that rate in an
 * open loop.
 *
 * <p>Arguments: an empty directory, the command size in bytes (default 4,096), and the kind of
 * client: {@code member} (the default) or {@code remote}.
 *
 * <p>The peak is the highest rate with 0.5 to 16 MiB in flight. A remote client is a {@code
 * RaftClient} on loopback.
 */
public final class OverloadBenchmark {
    private static final int WARM_UP_SECONDS = 20;
    private static final int SECONDS = 10;
    private static final int ROUNDS = 3;
    private static final int MIN_KIB = 512;
    private static final int MAX_KIB = 16 * 1024;
    private static final int TIMES = 10;

    private OverloadBenchmark() {}

    /** Runs the benchmark. */
    public static void main(String[] arguments) throws IOException {
        int payloadBytes = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 4_096;
        String client = arguments.length > 2 ? arguments[2] : "member";
        if (!List.of("member", "remote").contains(client)) {
            throw new IllegalArgumentException("the client must be member or remote: " + client);
        }
        Path directory = Path.of(arguments[0]);
        Files.createDirectories(directory);
        List<HostProcess> hosts = HostProcess.three(OverloadHost.class, directory);
        HostProcess leader =
                hosts.get(Math.max(0, HostProcess.askAll(hosts, "leads").lastIndexOf(1L)));
        if (client.equals("remote")) {
            request(leader, "remote");
        }
        request(leader, "sustain " + payloadBytes + " " + WARM_UP_SECONDS + " " + MAX_KIB);
        int bestKib = bestInFlight(leader, payloadBytes);
        long electionsBefore = elections(hosts);
        double[] ratios = new double[ROUNDS];
        for (int i = 0; i < ROUNDS; i++) {
            long sustained = sustained(leader, payloadBytes, bestKib);
            long[] overloaded =
                    request(
                            leader,
                            "press " + payloadBytes + " " + SECONDS + " " + sustained * TIMES);
            long done = overloaded[0] / SECONDS;
            ratios[i] = (double) done / sustained;
            System.out.printf(
                    Locale.ROOT,
                    "sustained %,d/s; offered %,d/s: %,d/s completed (%.2f), %,d "
                            + "rejected, %,d with unknown outcome%n",
                    sustained,
                    overloaded[3] / SECONDS,
                    done,
                    ratios[i],
                    overloaded[1],
                    overloaded[2]);
        }
        Arrays.sort(ratios);
        System.out.printf(
                Locale.ROOT,
                "%d bytes: at %d times the load, goodput is %.2f of the sustained "
                        + "rate; elections: %d%n",
                payloadBytes,
                TIMES,
                ratios[ROUNDS / 2],
                elections(hosts) - electionsBefore);
    }

    /** Returns the KiB in flight that give the highest throughput. */
    private static int bestInFlight(HostProcess leader, int payloadBytes) throws IOException {
        long most = 0;
        int best = MIN_KIB;
        for (int kib = MIN_KIB; kib <= MAX_KIB; kib *= 2) {
            long sustained = sustained(leader, payloadBytes, kib);
            System.out.printf(Locale.ROOT, "%,6d KiB in flight: %,d/s%n", kib, sustained);
            if (sustained > most) {
                most = sustained;
                best = kib;
            }
        }
        return best;
    }

    private static long sustained(HostProcess leader, int payloadBytes, int kib)
            throws IOException {
        return request(leader, "sustain " + payloadBytes + " " + SECONDS + " " + kib)[0] / SECONDS;
    }

    /** Returns the highest term on any host. */
    private static long elections(List<HostProcess> hosts) throws IOException {
        return Collections.max(HostProcess.askAll(hosts, "term"));
    }

    private static long[] request(HostProcess host, String command) throws IOException {
        return Arrays.stream(host.ask(command).split(" ", -1)).mapToLong(Long::parseLong).toArray();
    }
}
