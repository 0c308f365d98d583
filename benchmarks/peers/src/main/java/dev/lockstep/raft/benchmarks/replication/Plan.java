package dev.lockstep.raft.benchmarks.replication;

import dev.lockstep.raft.benchmarks.replication.adapter.Product;
import dev.lockstep.raft.benchmarks.replication.adapter.StoreMode;
import dev.lockstep.raft.benchmarks.replication.load.Load;
import dev.lockstep.raft.benchmarks.replication.load.Route;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The command-line options that select what to measure, and for how long. */
final class Plan {
    @Option(
            names = "--systems",
            split = ",",
            description = "Systems to compare, and commit hashes of Lockstep.")
    List<Product> systems = new ArrayList<>(Product.defaults());

    @Option(names = "--suites", split = ",", description = "Groups of measurements.")
    List<Suite> suites = new ArrayList<>(EnumSet.complementOf(EnumSet.of(Suite.TLS_GROUPS)));

    @Option(
            names = "--cells",
            split = ",",
            defaultValue = "1x256,16x256,64x1024,512x128,128x16384",
            description = "IN_FLIGHTxBYTES for writes.")
    List<Load> cells = new ArrayList<>();

    @Option(
            names = "--store-cells",
            split = ",",
            defaultValue = "700x150",
            description = "IN_FLIGHTxBYTES for rocksdb, where a round is one compaction cycle.")
    List<Load> storeCells = new ArrayList<>();

    @Option(
            names = "--variant-cells",
            split = ",",
            defaultValue = "1x256,64x1024",
            description = "IN_FLIGHTxBYTES for tls, five-nodes and delay.")
    List<Load> variantCells = new ArrayList<>();

    @Option(
            names = "--busy-cells",
            split = ",",
            defaultValue = "1000x128",
            description =
                    "IN_FLIGHTxBYTES for sessions, follower, spread, remote, json and groups.")
    List<Load> busyCells = new ArrayList<>();

    @Option(
            names = "--start-cells",
            split = ",",
            defaultValue = "1x256,40x256",
            description = "IN_FLIGHTxBYTES for the start suite.")
    List<Load> startCells = new ArrayList<>();

    @Option(
            names = "--start-marks",
            split = ",",
            description = "Seconds of load after which the start suite reports, ascending.")
    List<Integer> startMarks = new ArrayList<>(List.of(5, 15, 30, 60));

    @Option(
            names = "--groups",
            split = ",",
            description = "Groups per cluster in the groups suite.")
    List<Integer> groups = new ArrayList<>(List.of(16, 256, 1_000));

    @Option(names = "--stores", split = ",", description = "State machines in the rocksdb suite.")
    List<StoreMode> stores =
            new ArrayList<>(List.of(StoreMode.UPDATE, StoreMode.LARGE, StoreMode.PUT));

    @Option(names = "--reads", split = ",", description = "Reads in flight.")
    List<Integer> reads = new ArrayList<>(List.of(1, 64));

    @Option(names = "--rates", split = ",", description = "Writes per second in the open loop.")
    List<Integer> rates = new ArrayList<>(List.of(1_000, 10_000, 50_000));

    @Option(names = "--rounds", description = "Repetitions of every measurement.")
    int rounds = 3;

    @Option(names = "--kills", description = "Failovers per system and round.")
    int kills = 1;

    @Option(
            names = "--warm-up",
            description = "Longest warm-up per cluster, and then per cell, in seconds.")
    double warmUpSeconds = 100;

    @Option(names = "--seconds", description = "Seconds of measurement per cell.")
    double seconds = 3;

    /** Returns the reason why the options are invalid, if they are. */
    Optional<String> problem() {
        if (Stream.of(groups, reads, rates, List.of(rounds, kills))
                .flatMap(List::stream)
                .anyMatch(value -> value < 1)) {
            return Optional.of(
                    "--groups, --reads, --rates, --rounds and --kills must be at least 1");
        }
        if (startMarks.stream().anyMatch(mark -> mark < 1)
                || !startMarks.equals(startMarks.stream().distinct().sorted().toList())) {
            return Optional.of("--start-marks must be at least 1, and ascending");
        }
        if (!DoubleStream.of(seconds, warmUpSeconds).allMatch(s -> s >= 0.1 && s <= 3_600)) {
            return Optional.of("--seconds and --warm-up must be from 0.1 to 3600");
        }
        return Optional.empty();
    }

    Duration warmUp() {
        return Duration.ofMillis(Math.round(warmUpSeconds * 1_000));
    }

    Duration length() {
        return Duration.ofMillis(Math.round(seconds * 1_000));
    }

    /** Returns the cells, in groups that can share a cluster. */
    List<List<Cell>> cellGroups() {
        Map<Topology, List<Cell>> groups =
                suites.stream()
                        .flatMap(this::cellsOf)
                        .distinct()
                        .collect(
                                Collectors.groupingBy(
                                        Cell::topology, LinkedHashMap::new, Collectors.toList()));
        return List.copyOf(groups.values());
    }

    private Stream<Cell> cellsOf(Suite suite) {
        Stream<Cell> own = loads(suite).map(load -> new Cell(suite, load));
        return switch (suite) {
            // These are compared with the same load at the leader, in the same cluster.
            case SESSIONS, FOLLOWER, SPREAD ->
                    Stream.concat(
                            busyCells.stream().map(load -> new Cell(Suite.WRITES, load)), own);
            case GROUPS, TLS_GROUPS ->
                    own.flatMap(
                            cell ->
                                    groups.stream()
                                            .map(
                                                    count ->
                                                            new Cell(
                                                                    suite,
                                                                    cell.load(),
                                                                    count,
                                                                    null)));
            case ROCKSDB -> stores.stream().flatMap(this::storeCells);
            default -> own;
        };
    }

    private Stream<Cell> storeCells(StoreMode store) {
        Stream<Load> skewed = loads(Suite.ROCKSDB).map(load -> load.via(Route.SKEWED));
        Stream<Load> further =
                store.reads() ? Stream.concat(skewed, loads(Suite.READS)) : Stream.empty();
        return Stream.concat(loads(Suite.ROCKSDB), further)
                .map(load -> new Cell(Suite.ROCKSDB, load, 1, store));
    }

    private Stream<Load> loads(Suite suite) {
        return switch (suite) {
            case WRITES -> cells.stream();
            case ROCKSDB -> storeCells.stream();
            case SESSIONS -> busyCells.stream().map(load -> load.via(Route.SESSION));
            case JSON -> busyCells.stream();
            case FOLLOWER, REMOTE -> busyCells.stream().map(load -> load.via(Route.FOLLOWER));
            case SPREAD -> busyCells.stream().map(load -> load.via(Route.SPREAD));
            case GROUPS, TLS_GROUPS ->
                    busyCells.stream().map(load -> load.via(Route.GROUP_LEADERS));
            case READS -> reads.stream().map(Load::reads);
            case OPEN_LOOP -> rates.stream().map(Load::openLoop);
            case TLS, FIVE_NODES, DELAY -> variantCells.stream();
            case FLOOR, START, FAILOVER -> Stream.empty();
        };
    }
}
