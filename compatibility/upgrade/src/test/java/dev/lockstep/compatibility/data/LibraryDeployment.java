package dev.lockstep.compatibility.data;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.stream.Collectors.joining;

import dev.lockstep.raft.backup.ScheduledBackups;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.node.RaftSession;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.StateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Hosts in this process, with the state machines of this package. Their wall clock starts at the
 * same instant as that of the recording, so that no TTL or session depends on the date. It lies far
 * ahead, because a restore advances log time to the real date.
 */
class LibraryDeployment extends Deployment implements Clock {
    final Map<String, RaftHost> hosts = new HashMap<>();
    final Map<String, Coordination> coordinations = new HashMap<>();
    final Map<String, Shards> shards = new HashMap<>();
    final Map<String, ScheduledBackups> schedules = new HashMap<>();
    private final Map<String, String> settings = new HashMap<>();
    private final Deque<Closeable> running = new ArrayDeque<>();
    private final long startNanos = System.nanoTime();
    private volatile Instant start = Instant.parse("2200-01-01T00:00:00Z");
    private List<String> peers = List.of("n1");
    private List<String> groups = List.of();
    private List<String> faulty = List.of();
    private String asked = "n1";

    /** The interval of scheduled backups and the number of sets to keep, or nothing. */
    private List<String> schedule = List.of();

    LibraryDeployment(Path directory, String cluster) {
        super(directory, cluster);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long wallMillis() {
        return start.plusNanos(System.nanoTime() - startNanos).toEpochMilli();
    }

    @Override
    String perform(String verb, String arguments) throws Exception {
        List<String> words = List.of(arguments.split(" ", -1));
        switch (verb) {
            case "peers" -> peers = words;
            case "groups" -> groups = words;
            case "faulty" -> faulty = words;
            case "schedule" -> schedule = words;
            case "set" -> settings.put(words.get(0), words.get(1));
            case "on" -> asked = arguments;
            case "advance-clock" -> start = start.plus(Duration.parse(arguments));
            case "stop" -> stop();
            case "start" -> {
                for (String node : words) {
                    start(node);
                }
            }
            case "await-sets" -> {
                return new BackupSteps(schedules.get(asked)).awaitSets(words);
            }
            default -> {
                String[] parts = arguments.split(" ", 2);
                return ask(verb, parts[0], parts.length > 1 ? parts[1] : "");
            }
        }
        return "";
    }

    private String ask(String verb, String name, String rest) throws Exception {
        return switch (verb) {
            case "read" -> {
                group(name).read(Payload.of(rest)).join(); // waits for the local replica
                yield group(name).read(Payload.of(rest), ReadLevel.LOCAL).join().asString();
            }
            case "propose" -> propose(group(name), rest);
            case "retry" -> retry(name, rest).asString();
            case "decode-retry" -> decode(name, retry(name, rest));
            case "decode-read" -> decode(name, Payload.of(ask("read", name, rest)));
            case "standing" -> standing(name);
            case "await-moves" -> awaitMoves(name);
            case "layout" -> layout();
            case "read-shard" -> shard(name).read(Payload.of(name)).join().asString();
            case "propose-shard" -> propose(shard(name), name);
            case "shard-of" -> String.valueOf(shards.get(asked).shardOf(name));
            case "zone" -> hosts.get(asked).zone(NodeId.of(name)).orElse("unknown");
            case "members" -> {
                var members = group(name).members().membership();
                yield "voters "
                        + nodes(members.voters())
                        + ", learners "
                        + nodes(members.learners());
            }
            case "set-voters" -> {
                var voters = List.of(rest.split(" ", -1)).stream().map(NodeId::of).toList();
                yield nodes(group(name).setVoters(voters).join().membership().voters());
            }
            default -> {
                group(Coordination.DEFAULT_GROUP);
                yield new CoordinationSteps(coordinations.get(asked), this).ask(verb, name, rest);
            }
        };
    }

    /** Repeats the first command of a session, which returns the stored result. */
    private Payload retry(String group, String arguments) throws Exception {
        String[] words = arguments.split(" ", 3);
        var session = new SessionId(Long.parseLong(words[0]), Long.parseLong(words[1]));
        return group(group)
                .proposeOnce(new SessionCommand(session, 1, 1, Payload.of(words[2])))
                .join();
    }

    private static String decode(String group, Payload result) {
        Codecs<?, ?, ?> codecs = group.startsWith("tasks") ? Tasks.CODECS : Totals.CODECS;
        return codecs.results().decode(result).toString();
    }

    /** Waits until a replica is ready, or is held because its state differs. */
    private String standing(String name) throws InterruptedException {
        RaftHost host = hosts.get(asked);
        String held = ".*(?<![\\w-])" + name + "(?![\\w-]).*differs.*";
        return Await.value(
                Await.DEFAULT_TIMEOUT,
                () -> name + " is neither ready nor held: " + host.health(),
                () -> {
                    if (host.health().notReady().stream().anyMatch(each -> each.matches(held))) {
                        return "differs";
                    }
                    return host.group(name).hasBeenReady() ? "ready" : null;
                });
    }

    /** Waits until no shard moves, and the host that they have left has deleted their stores. */
    private String awaitMoves(String source) throws Exception {
        shards.get(asked).awaitSettled().get(60, SECONDS);
        Path stores = directory.resolve(source).resolve("stores/shards");
        Await.until(
                () -> source + " has kept a store",
                () ->
                        Stream.of(stores.toFile().listFiles())
                                .noneMatch(file -> file.getName().startsWith("orders-")));
        return layout();
    }

    private String layout() throws InterruptedException {
        Shards set = shards.get(asked);
        Await.until(() -> asked + " has not read the directory", () -> set.status().current());
        return set.status().shards().stream()
                .map(each -> each.number() + " wanted on " + each.wanted())
                .collect(joining(", "));
    }

    private static String nodes(Collection<ReplicaId> replicas) {
        return replicas.stream().map(each -> each.node().toString()).sorted().toList().toString();
    }

    private static String propose(GroupClient group, String command) {
        try (RaftSession session = group.openSession().join()) {
            return session.propose(Payload.of(command)).join().asString();
        }
    }

    final RaftGroup group(String name) throws Exception {
        RaftGroup group = hosts.get(asked).group(name);
        group.awaitReady().get(60, SECONDS);
        return group;
    }

    private GroupClient shard(String key) throws Exception {
        Shards set = shards.get(asked);
        set.awaitReady().get(60, SECONDS);
        return set.shard(set.shardOf(key));
    }

    private void start(String node) throws IOException {
        Path home = directory.resolve(node);
        Map<String, String> keys = new HashMap<>(settings);
        keys.put("cluster", cluster);
        keys.put("node", node);
        keys.put("peers", peers.stream().map(n -> n + "=" + address(n)).collect(joining(",")));
        keys.put("proposal-timeout", keys.getOrDefault("proposal-timeout", "60s"));
        keys.put("storage.directory", home.resolve("raft").toString());
        keys.put("storage.segment-bytes", "1MiB");
        if (Files.exists(home.resolve("snapshots"))) {
            keys.put("storage.snapshot-directory", home.resolve("snapshots").toString());
        }
        HostConfig config = HostConfig.loader().map(keys).load();
        boolean isWitness = node.equals(settings.get("witnesses"));
        RaftHost.Builder builder = isWitness ? config.witnessBuilder() : config.hostBuilder();
        if (!schedule.isEmpty()) {
            Path volume = Files.createDirectories(home.resolve("backups"));
            ScheduledBackups backups =
                    ScheduledBackups.to(volume)
                            .interval(Duration.parse(schedule.getFirst()))
                            .keep(Integer.parseInt(schedule.getLast()))
                            .clock(this)
                            .build();
            schedules.put(node, backups);
            builder.extension(backups);
        }
        RaftHost host = builder.clock(this).start();
        hosts.put(node, host);
        running.push(host::close);
        for (String group : isWitness ? List.<String>of() : groups) {
            Path store = Files.createDirectories(home.resolve("stores")).resolve(group);
            if (group.equals(Coordination.DEFAULT_GROUP)) {
                Coordination coordination =
                        Coordination.builder().clock(this).leaseTtl(Duration.ofHours(1)).open(host);
                coordinations.put(node, coordination);
                running.push(coordination::close);
            } else if (group.equals("shards")) {
                shards.put(node, Orders.startShards(host, store));
            } else {
                StateMachine machine = machine(group, store);
                if (machine instanceof Closeable closeable) {
                    running.addLast(closeable);
                }
                var unused = host.open(group, machine);
            }
        }
    }

    StateMachine machine(String group, Path store) {
        return switch (group.split("-", 2)[0]) {
            // Windows reserves this name, so backup sets escape it.
            case "aux" -> faulty.contains(group) ? new Journal.Faulty() : new Journal();
            case "durable" -> new Journal.Durable(store);
            case "catalog" -> new Catalog();
            case "values" -> new Values();
            case "totals" -> new Totals(faulty.contains(group));
            case "tasks" -> new Tasks();
            case "rows" -> new Rows(store);
            case "orders" -> new Orders(store);
            default -> throw new IllegalArgumentException("unknown group " + group);
        };
    }

    @Override
    void stop() throws IOException {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }
}
