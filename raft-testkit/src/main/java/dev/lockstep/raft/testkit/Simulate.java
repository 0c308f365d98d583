package dev.lockstep.raft.testkit;

import dev.lockstep.raft.testkit.engine.VirtualTime;
import dev.lockstep.raft.testkit.load.LoadSimulation;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Implements the {@code raft-testkit/simulate} command, which runs a range of simulation seeds. */
final class Simulate {
    private static final int TRACED_EVENTS = 20_000;
    private static final String USAGE =
            """
            usage: simulate [--seeds N] [--from S] [--only 1,5,9] [--trace] [--shrink SECONDS] [--load]
              --seeds N         Number of seeds to run. Default: 100.
              --from S          First seed. Default: 1.
              --only 1,5,9      Inject only the faults with these numbers.
              --load            Run only the load run, and for every seed.
              --trace           Print the last 20,000 events of a failure instead of 60.
              --shrink SECONDS  Time spent reducing a failure's faults; 0 disables. Default: 20.\
            """;

    private final List<SimulationReport> reports = new ArrayList<>();
    private final List<Long> failed = new ArrayList<>();
    private final PrintStream out;
    private long seeds = 100;
    private long from = 1;
    private int shrinkSeconds = 20;
    private boolean trace;
    private boolean loadOnly;
    private Set<Integer> only = Set.of();

    private Simulate(PrintStream out) {
        this.out = out;
    }

    /**
     * Runs the seeds in order and prints their statistics, with totals on the last line. Exits with
     * 1 if a seed fails or required coverage is missing, and with 2 for an unknown option.
     *
     * @param arguments {@code [--seeds N] [--from S] [--only 1,5,9] [--trace] [--shrink SECONDS]
     *     [--load]}
     */
    public static void main(String[] arguments) {
        System.exit(run(arguments, System.out));
    }

    static int run(String[] arguments, PrintStream out) {
        Simulate command = new Simulate(out);
        if (!command.parse(arguments)) {
            out.println(USAGE);
            return 2;
        }
        return command.loadOnly ? command.runLoads() : command.run();
    }

    private boolean parse(String[] arguments) {
        for (int i = 0; i < arguments.length; i++) {
            String option = arguments[i];
            if (option.equals("--trace")) {
                trace = true;
                continue;
            }
            if (option.equals("--load")) {
                loadOnly = true;
                continue;
            }
            if (i + 1 == arguments.length) {
                return false;
            }
            String value = arguments[++i];
            switch (option) {
                case "--seeds" -> seeds = Long.parseLong(value);
                case "--from" -> from = Long.parseLong(value);
                case "--shrink" -> shrinkSeconds = Integer.parseInt(value);
                case "--only" -> only = numbers(value);
                default -> {
                    return false;
                }
            }
        }
        return true;
    }

    private static Set<Integer> numbers(String list) {
        Set<Integer> numbers = new TreeSet<>();
        for (String number : list.split(",", -1)) {
            numbers.add(Integer.parseInt(number.strip()));
        }
        return numbers;
    }

    private int run() {
        for (long seed = from; seed < from + seeds; seed++) {
            runOne(seed);
        }
        out.print(CoverageGoals.table(reports));
        boolean blind =
                seeds >= CoverageGoals.MIN_SEEDS && !CoverageGoals.missing(reports).isEmpty();
        if (blind) {
            out.println("VIOLATION: never reached: " + CoverageGoals.missing(reports));
        }
        out.println(sum());
        return failed.isEmpty() && !blind ? 0 : 1;
    }

    private int runLoads() {
        for (long seed = from; seed < from + seeds; seed++) {
            try {
                VirtualTime time = simulation(seed).runLoad();
                out.printf(
                        "seed %d: %s virtual, %d events, reached %s, trace %s%n",
                        seed,
                        VirtualTime.seconds(time.now()),
                        time.trace().events(),
                        LoadSimulation.reachedGoals(time),
                        time.trace());
            } catch (SimulationFailure failure) {
                failed.add(seed);
                out.println("VIOLATION " + failure.getMessage());
            }
        }
        out.printf("%d load runs, %d violations %s%n", seeds, failed.size(), failed);
        return failed.isEmpty() ? 0 : 1;
    }

    private RaftSimulation simulation(long seed) {
        RaftSimulation simulation = new RaftSimulation(seed);
        if (trace) {
            simulation.keepEvents(TRACED_EVENTS);
        }
        if (!only.isEmpty()) {
            simulation.only(only);
        }
        return simulation;
    }

    private void runOne(long seed) {
        RaftSimulation simulation = simulation(seed);
        try {
            SimulationReport report = simulation.runAndShrink(only.isEmpty() ? shrinkSeconds : 0);
            reports.add(report);
            out.println(report);
        } catch (SimulationFailure failure) {
            failed.add(seed);
            out.println("VIOLATION " + failure.getMessage());
        }
    }

    private String sum() {
        List<SimulationReport> small = reports.stream().filter(r -> r.nodes() == 3).toList();
        return String.format(
                "%d seeds, %d violations%s; %.0f s virtual in %.1f s, %.1f s of a core (%.0f times"
                        + " real time per core; %.0f times with 3 servers); %d events, %d elections,"
                        + " %d faults, %d messages, %d ok, %d unknown, %d failed",
                reports.size() + failed.size(),
                failed.size(),
                failed.isEmpty() ? "" : " " + failed,
                virtual(reports),
                reports.stream().mapToLong(SimulationReport::realNanos).sum() / 1e9,
                cpu(reports),
                virtual(reports) / cpu(reports),
                virtual(small) / cpu(small),
                reports.stream().mapToLong(SimulationReport::events).sum(),
                reports.stream().mapToLong(SimulationReport::elections).sum(),
                reports.stream().mapToLong(SimulationReport::faultCount).sum(),
                reports.stream().mapToLong(SimulationReport::messages).sum(),
                reports.stream().mapToLong(SimulationReport::ok).sum(),
                reports.stream().mapToLong(SimulationReport::unknown).sum(),
                reports.stream().mapToLong(SimulationReport::failed).sum());
    }

    private static double virtual(List<SimulationReport> of) {
        return of.stream().mapToLong(SimulationReport::virtualNanos).sum() / 1e9;
    }

    private static double cpu(List<SimulationReport> of) {
        return Math.max(1, of.stream().mapToLong(SimulationReport::cpuNanos).sum()) / 1e9;
    }
}
