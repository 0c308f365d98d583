package dev.lockstep.checks.lifecycle;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The application on one machine: its host, the groups that it opens at a start, and its stores.
 */
final class Node {
    /** The release that runs from the next start. */
    Release release = Release.FIRST;

    private final String name;
    private final Machines machines;
    private final Application application;
    private final Path stores;
    private final Map<String, BiFunction<RaftHost, StateMachine, RaftGroup>> openers =
            new TreeMap<>();
    private final Map<String, StateMachine> open = new HashMap<>();
    private @Nullable RaftHost host;

    Node(String name, Machines machines, Application application, Path stores) {
        this.name = name;
        this.machines = machines;
        this.application = application;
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

    private RaftGroup open(String group) {
        StateMachine machine = application.create(release, stores.resolve(group));
        open.put(group, machine);
        return machines.open(
                host(), group, machine, checked -> openers.get(group).apply(host(), checked));
    }

    /** Stops opening a group that the host has removed. Its store stays, as the manual permits. */
    void forget(String group) {
        openers.remove(group);
        close(open.remove(group));
    }

    void start(Collection<String> peers, Collection<String> witnesses, RaftOptions options)
            throws IOException {
        host = machines.start(name, peers, witnesses, options);
        openers.keySet().forEach(this::open);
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
