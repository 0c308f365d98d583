package dev.lockstep.examples.shards;

import static java.util.concurrent.TimeUnit.MINUTES;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.shards.ShardClient;
import dev.lockstep.raft.shards.ShardPlan;
import dev.lockstep.raft.shards.ShardStatus;
import dev.lockstep.raft.shards.Shards;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Grows a set of shards from three hosts to six while a client writes. Exits with 1 if a call
 * fails, or if a write is lost or applied twice.
 */
public final class Growth {
    private Growth() {}

    public static void main(String[] args) throws IOException {
        Path directory = Files.createTempDirectory("lockstep-shards-");
        try {
            run(directory, 24, System.out::println);
        } finally {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    static void run(Path directory, int count, Consumer<String> out) throws IOException {
        Shards.Builder set = Shards.builder("visits", count).machine(group -> new Visits());
        try (Hosts hosts = new Hosts(directory, set)) {
            Shards shards = hosts.start("n1", "n2", "n3").get(0);
            shards.awaitReady().orTimeout(1, MINUTES).join();
            try (RaftClient client = hosts.connect()) {
                ShardClient remote = ShardClient.connect(client::group, "visits").join();
                Load load = new Load(remote.typed(Visits.CODECS));
                writeUntilBalanced(load, shards);
                print(shards.status(), out);

                for (Shards added : hosts.start("n4", "n5", "n6")) {
                    load.writeUntil(added.awaitReady().orTimeout(1, MINUTES)::isDone);
                }
                ShardPlan plan =
                        shards.setHosts(List.of("n1", "n2", "n3", "n4", "n5", "n6")).join();
                out.accept("Moving " + plan.copies() + " replicas to n4, n5 and n6 under load");
                long duringMoves = writeUntilBalanced(load, shards);
                print(shards.status(), out);

                out.accept(
                        "No call failed. Each of %d writes is there once; %d ran during the moves."
                                .formatted(load.verify(), duringMoves));
            }
        }
    }

    /** Writes until the replicas have settled and their leaders have followed. */
    private static long writeUntilBalanced(Load load, Shards shards) {
        CompletableFuture<ShardStatus> settled = shards.awaitSettled().orTimeout(2, MINUTES);
        long writes = load.writeUntil(settled::isDone);
        settled.join();
        long deadlineNanos = System.nanoTime() + MINUTES.toNanos(1);
        return writes
                + load.writeUntil(
                        () -> hasWantedLeaders(shards) || System.nanoTime() - deadlineNanos > 0);
    }

    private static boolean hasWantedLeaders(Shards shards) {
        return shards.status().shards().stream()
                .allMatch(
                        each -> each.leader() != null && each.leader().equals(each.wantedLeader()));
    }

    private static void print(ShardStatus status, Consumer<String> out) {
        out.accept("\nhost  replicas  leaders  shards (* = leader)");
        for (ShardStatus.Host host : status.hosts()) {
            List<String> held =
                    status.shards().stream()
                            .filter(shard -> shard.voters().contains(host.node()))
                            .map(s -> s.number() + (host.node().equals(s.leader()) ? "*" : ""))
                            .toList();
            out.accept(
                    "%-4s  %8d  %7d  %s"
                            .formatted(
                                    host.node(),
                                    host.replicas(),
                                    host.leaders(),
                                    String.join(" ", held)));
        }
        out.accept("");
    }
}
