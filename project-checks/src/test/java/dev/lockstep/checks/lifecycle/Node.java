package dev.lockstep.checks.lifecycle;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.shards.Shards;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The application on one machine: its host, the groups that it opens at a start, and its stores.
 */
final class Node {
    /** The release that runs from the next start. */
    Release release = Release.FIRST;

    /** The option {@code compare-state-on-open} from the next start. */
    boolean comparesOnOpen = true;

    private final String name;
    private final Machines machines;
    private final SetUp setUp;
    private final Path stores;
    private final Map<String, BiFunction<RaftHost, StateMachine, RaftGroup>> openers =
            new TreeMap<>();
    private final Map<String, StateMachine> open = new ConcurrentHashMap<>();
    private @Nullable RaftHost host;

    Node(String name, Machines machines, SetUp setUp, Path stores) {
        this.name = name;
        this.machines = machines;
        this.setUp = setUp;
        this.stores = stores;
    }

    boolean isRunning() {
        return host != null;
    }

    boolean hasStores() {
        return open.values().stream().anyMatch(RocksStateMachine.class::isInstance);
    }

    RaftHost host() {
        return Objects.requireNonNull(host, name + " is down");
    }

    void openAtStart(String group, Collection<String> founders) {
        List<NodeId> ids = founders.stream().map(NodeId::of).toList();
        openers.put(group, (on, machine) -> on.open(group, ids, machine));
    }

    /** Opens a group now and at every later start. */
    RaftGroup open(String group, Collection<String> founders) {
        openAtStart(group, founders);
        return open(group);
    }

    /** Joins a group now and at every later start. */
    RaftGroup join(String group) {
        openers.put(group, (on, machine) -> on.join(group, machine));
        return open(group);
    }

    private StateMachine create(String group) {
        StateMachine machine = setUp.application.create(release, stores.resolve(group));
        open.put(group, machine);
        return machine;
    }

    private RaftGroup open(String group) {
        StateMachine machine = create(group);
        return machines.open(
                host(), group, machine, checked -> openers.get(group).apply(host(), checked));
    }

    /** Stops opening a group that the host has removed. Its store stays, as the manual permits. */
    void forget(String group) {
        openers.remove(group);
        close(open.remove(group));
    }

    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    void start(Collection<String> peers, Collection<String> witnesses, RaftOptions options)
            throws IOException {
        host =
                machines.start(
                        name,
                        peers,
                        witnesses,
                        options.with().compareStateOnOpen(comparesOnOpen).build());
        openers.keySet().forEach(this::open);
        if (setUp.isSharded()) {
            Shards.Builder set = Shards.builder(Placement.SET, Placement.SHARDS);
            if (setUp.application == Application.JSON) {
                set.machine(this::create);
            } else {
                set.store(stores, directory -> create(directory.getFileName().toString()));
            }
            set.start(host);
        }
    }

    Shards shards() {
        return Shards.on(host()).get(0);
    }

    /** Returns the names of the files and directories among the stores. */
    List<String> storeNames() {
        String[] names = stores.toFile().list();
        return names == null ? List.of() : List.of(names);
    }

    void stop() throws IOException {
        host().close();
        ended();
    }

    void kill() throws IOException {
        machines.kill(host());
        ended();
    }

    private void ended() {
        host = null;
        open.values().forEach(Node::close);
        open.clear();
    }

    private static void close(@Nullable StateMachine machine) {
        if (machine instanceof RocksStateMachine<?, ?, ?> store) {
            store.close();
        }
    }

    void wipe() throws IOException {
        machines.wipe(name);
        delete(stores);
    }

    static void delete(Path tree) throws IOException {
        if (Files.exists(tree)) {
            try (Stream<Path> all = Files.walk(tree)) {
                for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }
}
