package dev.lockstep.examples.kv.demo;

import dev.lockstep.examples.kv.command.Version;
import dev.lockstep.raft.spi.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Starts three servers, then prints how to connect to them or runs a failover check. The servers
 * stop when this process exits.
 */
@Command(
        name = "demo",
        description = "Runs a three-node replicated key-value store on this machine.",
        mixinStandardHelpOptions = true,
        versionProvider = Version.class)
public final class Demo implements Callable<Integer> {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final boolean WINDOWS = System.getProperty("os.name", "").startsWith("Windows");

    @Option(
            names = "--check",
            description =
                    "Write and read keys, kill the leader and compare the replicas. Prints "
                            + "one result line and exits with 0 or 1.")
    private boolean check;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "The directory for the nodes' data (a temporary directory).")
    private @Nullable Path data;

    public static void main(String[] args) {
        System.exit(new CommandLine(new Demo()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        Path given = data;
        Path directory =
                given == null
                        ? Files.createTempDirectory("lockstep-demo-")
                        : Files.createDirectories(Directories.resolve(given));
        DemoCluster cluster = new DemoCluster(directory, Demo::log);
        Thread cleanUp =
                new Thread(
                        () -> {
                            cluster.close();
                            if (given == null) {
                                delete(directory);
                            }
                        });
        Runtime.getRuntime().addShutdownHook(cleanUp);
        try {
            for (int node = 0; node < DemoCluster.NODES; node++) {
                cluster.start(node);
            }
            for (int node = 0; node < DemoCluster.NODES; node++) {
                cluster.awaitNode(node, Deadline.in(TIMEOUT));
            }
            if (check) {
                print(new DemoCheck(cluster, Demo::log).run());
                return CommandLine.ExitCode.OK;
            }
            printInstructions(cluster, directory);
            Thread.currentThread().join(); // until Ctrl-C
            return CommandLine.ExitCode.OK;
        } catch (IOException e) {
            print("FAILED: " + e.getMessage());
            return CommandLine.ExitCode.SOFTWARE;
        }
    }

    private static void printInstructions(DemoCluster cluster, Path directory)
            throws IOException, InterruptedException {
        int leader = cluster.awaitLeader(List.of(0, 1, 2), Deadline.in(TIMEOUT));
        print("");
        print("Three nodes are running. Connect to any of them:");
        print("");
        for (int node = 0; node < DemoCluster.NODES; node++) {
            ServerProcess process = cluster.process(node);
            String part = node == leader ? "leader" : "follower";
            long pid = process == null ? 0 : process.pid();
            print(
                    String.format(
                            "    redis-cli -p %d    # %s, %s, process %d",
                            cluster.redisPort(node), DemoCluster.name(node), part, pid));
        }
        print("");
        // A follower's endpoint keeps working when the user kills the leader.
        String endpoint = cluster.endpoint((leader + 1) % DemoCluster.NODES);
        print("Dashboard: " + endpoint + "/");
        String tool = WINDOWS ? "java -jar raft-cli/target/lockstep.jar" : "raft-cli/lockstep";
        print("Status:    " + tool + " status --endpoint " + endpoint);
        if (WINDOWS) {
            print("Build that tool with: mvn -Dquick -DskipTests -pl raft-cli -am package");
        }
        print("Changes and backups also need --token-file " + cluster.tokenFile());
        print("");
        print("Try SET greeting hello on one and GET greeting on another.");
        String kill = WINDOWS ? "taskkill /F /PID" : "kill -9";
        print("Then end the leader's process with " + kill + " and repeat.");
        print(
                "Data is in "
                        + directory
                        + ". Changes of leader are logged below. Press Ctrl-C to stop.");
        print("");
    }

    private static void print(String line) {
        System.out.println(line);
        System.out.flush();
    }

    private static void log(String line) {
        System.err.println(line);
    }

    static void delete(Path directory) {
        try (Stream<Path> all = Files.walk(directory)) {
            all.sorted(Comparator.reverseOrder()).forEach(Demo::deleteOne);
        } catch (IOException | UncheckedIOException e) {
            log("cannot delete " + directory + ": " + e.getMessage());
        }
    }

    private static void deleteOne(Path path) {
        try {
            Files.deleteIfExists(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
