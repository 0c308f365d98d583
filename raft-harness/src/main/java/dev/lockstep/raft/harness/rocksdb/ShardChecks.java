package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.harness.nemesis.Episode;
import dev.lockstep.raft.shards.ShardClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks the data and the files of every shard. The workloads use few keys at a time, so they alone
 * would leave most shards empty when they first move.
 */
final class ShardChecks {
    private static final int REPLICAS = 3;
    private static final Pattern STORE = Pattern.compile(ShardsServer.SET + "-(\\d+)-of-");

    /** A snapshot's name has only a hash of its group. */
    private static final Pattern SNAPSHOT = Pattern.compile("snap-(\\w+)-");

    private final ShardsApplication application;
    private final List<String> keys =
            IntStream.range(0, ShardsServer.COUNT).mapToObj(ShardChecks::keyIn).toList();
    private int writes;

    ShardChecks(ShardsApplication application) {
        this.application = application;
    }

    private static String keyIn(int shard) {
        ShardClient hash =
                ShardClient.of(
                        group -> {
                            throw new UnsupportedOperationException();
                        },
                        ShardsServer.SET,
                        ShardsServer.COUNT);
        return Stream.iterate(0, i -> i + 1)
                .map(i -> "marks-" + i)
                .filter(key -> hash.shardOf(key) == shard)
                .findFirst()
                .orElseThrow();
    }

    /** Adds the next number to a set in every shard, which is safe to retry. */
    void write(Episode episode, String via) throws InterruptedException {
        InetSocketAddress node = episode.cluster().clientAddress(via);
        String number = Integer.toString(++writes);
        for (String key : keys) {
            episode.retry(
                    "a write to shard " + keys.indexOf(key),
                    () -> RocksClient.call(node, Request.of("set", key, "add", number)));
        }
    }

    /** Checks that every shard has all numbers. Only an unanswered read is retried. */
    void read(Episode episode, String via) throws IOException, InterruptedException {
        InetSocketAddress node = episode.cluster().clientAddress(via);
        String expected =
                IntStream.rangeClosed(1, writes)
                        .mapToObj(Integer::toString)
                        .collect(Collectors.joining(" "));
        for (String key : keys) {
            String shard = "shard " + keys.indexOf(key);
            String[] actual = {""};
            episode.retry(
                    "a read of " + shard,
                    () -> actual[0] = RocksClient.call(node, Request.of("set", key, Request.READ)));
            if (!actual[0].equals(expected)) {
                throw new IOException(
                        "%s has lost acknowledged writes: it has [%s] instead of [%s]"
                                .formatted(shard, actual[0], expected));
            }
        }
    }

    /**
     * Waits until each listed host votes in its share of the shards, the other running hosts in
     * none, and every host has the logs and files of just those.
     */
    void placement(Episode episode, List<String> running, List<String> listed)
            throws InterruptedException {
        int replicas = REPLICAS * ShardsServer.COUNT;
        for (String node : running) {
            int least = listed.contains(node) ? replicas / listed.size() : 0;
            int most = listed.contains(node) ? (replicas - 1) / listed.size() + 1 : 0;
            InetSocketAddress address = episode.cluster().clientAddress(node);
            Path directory = application.directory(node);
            episode.retry(
                    node + " to store only its share of the shards",
                    () -> {
                        BitSet votes = shards(address, Control.VOTING);
                        BitSet logs = shards(address, Control.LOGS);
                        BitSet files = stores(directory);
                        long snapshots = groupsWithSnapshots(directory);
                        if (votes.cardinality() < least
                                || votes.cardinality() > most
                                || !logs.equals(votes)
                                || !files.equals(votes)
                                || snapshots > votes.cardinality() + 1) { // one is the directory
                            throw new IOException(
                                    "it votes in %s, has logs of %s, stores of %s, and snapshots of %d groups"
                                            .formatted(votes, logs, files, snapshots));
                        }
                    });
        }
    }

    private static BitSet shards(InetSocketAddress node, Control control) throws IOException {
        return BitSet.valueOf(new long[] {RocksClient.control(node, control)});
    }

    private static BitSet stores(Path directory) throws IOException {
        BitSet shards = new BitSet();
        find(directory.resolve("stores"), STORE)
                .forEach(name -> shards.set(Integer.parseInt(name)));
        return shards;
    }

    private static long groupsWithSnapshots(Path directory) throws IOException {
        return find(directory.resolve("raft"), SNAPSHOT).stream().distinct().count();
    }

    /** Returns the first capture of each file name that matches. */
    private static List<String> find(Path directory, Pattern pattern) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> pattern.matcher(file.getFileName().toString()))
                    .filter(Matcher::lookingAt)
                    .map(name -> name.group(1))
                    .toList();
        }
    }
}
