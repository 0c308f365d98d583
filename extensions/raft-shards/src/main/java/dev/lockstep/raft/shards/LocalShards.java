package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and deletes this host's replicas. Only the loop changes them; any thread may look. */
final class LocalShards {
    private static final Logger LOG = LoggerFactory.getLogger(LocalShards.class);

    /** The election timeouts before a failed opening or deletion is tried again. */
    private static final int RETRY_TIMEOUTS = 5;

    private final RaftHost host;
    private final ShardNames names;
    private final ShardStores stores;
    private final ControlLoop loop;
    private final NodeId self;
    private final Map<Integer, LocalShard> open = new ConcurrentSkipListMap<>();
    private final Map<String, LocalShard> byName = new ConcurrentHashMap<>();

    /** The shards that have a log here, but are not open. */
    private final Set<Integer> stored = new TreeSet<>();

    /** The shards that have files here, but no log. Unmarked ones may be needed, and stay. */
    private final Set<Integer> orphans = new ConcurrentSkipListSet<>();

    private final Map<Integer, Failure> failures = new ConcurrentSkipListMap<>();

    private record Failure(String message, long retryNanos) {}

    private interface Action {
        void run() throws IOException;
    }

    LocalShards(RaftHost host, ShardNames names, ShardStores stores, ControlLoop loop) {
        this.host = host;
        this.names = names;
        this.stores = stores;
        this.loop = loop;
        this.self = loop.self();
    }

    /** Opens the stored shards, which needs no directory. */
    void openStored(Set<Integer> logs, Set<Integer> files) throws IOException {
        for (int shard : logs) {
            reopen(shard);
        }
        files.stream().filter(shard -> !logs.contains(shard)).forEach(orphans::add);
    }

    Collection<LocalShard> all() {
        return open.values();
    }

    @Nullable LocalShard get(int shard) {
        return open.get(shard);
    }

    @Nullable LocalShard named(String group) {
        return byName.get(group);
    }

    List<String> failures() {
        return failures.values().stream().map(Failure::message).toList();
    }

    /** Returns the first shards that this host cannot open, run or write. */
    List<Integer> failing(int limit) {
        return Stream.concat(
                        failures.keySet().stream(),
                        all().stream().filter(LocalShard::isFailing).map(local -> local.number))
                .limit(limit)
                .toList();
    }

    /** Returns the groups that have files here, but neither a log nor a place in the layout. */
    List<String> strays(DirectoryState state) {
        return orphans.stream()
                .filter(shard -> shard < state.count() && !state.wanted(shard).contains(self))
                .filter(shard -> !failures.containsKey(shard))
                .map(names::group)
                .toList();
    }

    /** Opens and deletes replicas. The state is null unless the directory is current. */
    void reconcile(@Nullable DirectoryState state, HostView hosts) {
        for (int shard : List.copyOf(stored)) {
            attempt(shard, "opened", () -> reopen(shard));
        }
        for (int shard : List.copyOf(orphans)) {
            if (stores.isMarked(names.group(shard))) {
                attempt(shard, "deleted", () -> deleteFiles(shard));
            } else if (!stores.exists(names.group(shard))) {
                orphans.remove(shard);
            }
        }
        for (LocalShard local : open.values()) {
            if (!local.leaving) {
                review(local, state);
            }
        }
        if (state != null) {
            for (int shard = 0; shard < state.count(); shard++) {
                openIfExpected(shard, state, hosts);
            }
            failures.keySet().removeIf(shard -> isSettled(shard, state));
        }
    }

    private boolean isSettled(int shard, DirectoryState state) {
        return !stored.contains(shard)
                && !orphans.contains(shard)
                && !open.containsKey(shard)
                && !state.wanted(shard).contains(self)
                && state.report(shard) != null;
    }

    private void review(LocalShard local, @Nullable DirectoryState state) {
        Report report = state == null ? null : state.report(local.number);
        if (local.stopped.isDone()) { // the application has closed the group
            if (!local.stopped.isCompletedExceptionally()) {
                local.closeMachine();
                forget(local, true);
            }
        } else if (LocalShard.isEmptyLeftover(local.group)) {
            attempt(local.number, "deleted", () -> discard(local));
        } else if (state == null || !state.wanted(local.number).contains(self)) {
            boolean halted = local.group.status().role() == Role.HALTED;
            if (local.group.isRemoved() || (report != null && local.isOmittedBy(report))) {
                attempt(local.number, "deleted", () -> delete(local, halted));
            }
        }
    }

    private void openIfExpected(int shard, DirectoryState state, HostView hosts) {
        if (!state.voters(shard).contains(self) || open.containsKey(shard)) {
            return;
        }
        if (state.report(shard) != null) {
            if (state.wanted(shard).contains(self)) { // lost; the host is not ready without it
                receive(shard, state);
            }
        } else if (mayFound(shard, state, hosts)) {
            attempt(
                    shard,
                    "opened",
                    () -> open(shard, state.founders(shard), LocalShard.Origin.FOUNDER));
        }
    }

    /**
     * A shard may have run before its first report. Bootstrap needs every founder, and one that has
     * kept its disk since the set's creation remembers whether the shard exists.
     */
    private static boolean mayFound(int shard, DirectoryState state, HostView hosts) {
        return state.founders(shard).stream()
                .anyMatch(founder -> hosts.isAdmitted(founder, state.founding()));
    }

    /** Opens a replica that waits to be added, and never bootstraps the shard. */
    void receive(int shard, DirectoryState state) {
        List<NodeId> sources = Nodes.without(state.voters(shard), List.of(self));
        if (!sources.isEmpty() && !open.containsKey(shard)) {
            attempt(shard, "opened", () -> open(shard, sources, LocalShard.Origin.RECEIVER));
        }
    }

    private void reopen(int shard) throws IOException {
        stores.unmark(names.group(shard));
        open(shard, contacts(host), LocalShard.Origin.STORED);
    }

    /** Returns initial voters with which a stored replica cannot bootstrap its group again. */
    static List<NodeId> contacts(RaftHost host) {
        List<NodeId> others = Nodes.without(host.peers(), List.of(host.identity().node()));
        return others.isEmpty() ? host.peers() : others;
    }

    private void open(int shard, List<NodeId> initialVoters, LocalShard.Origin origin)
            throws IOException {
        String name = names.group(shard);
        if (stores.isMarked(name)) {
            stores.delete(name);
        }
        boolean foundStore = stores.exists(name);
        StateMachine machine = stores.create(name);
        try {
            RaftGroup group = loop.managed().open(name, initialVoters, machine);
            LocalShard.Origin actual = stored.remove(shard) ? LocalShard.Origin.STORED : origin;
            LocalShard local = new LocalShard(shard, actual, foundStore, group, machine, loop);
            open.put(shard, local);
            byName.put(name, local);
            orphans.remove(shard);
        } catch (RuntimeException e) {
            LocalShard.close(machine);
            throw e;
        }
    }

    /** Deletes an empty log, so that the next replica can join the shard's new history. */
    private void discard(LocalShard local) throws IOException {
        if (local.foundStore) {
            deleteLog(local, false);
        } else {
            delete(local, false);
        }
    }

    private void delete(LocalShard local, boolean halted) throws IOException {
        stores.mark(local.name());
        deleteLog(local, halted);
    }

    /**
     * Closes a replica and deletes its log. The host refuses if the replica became a member again
     * while it was closing.
     */
    private void deleteLog(LocalShard local, boolean halted) {
        String name = local.name();
        local.leaving = true;
        local.group.close();
        CompletableFuture<Void> removed =
                local.stopped.thenComposeAsync(
                        stopped -> {
                            local.closeMachine();
                            return halted ? host.removeThoughMember(name) : host.remove(name);
                        },
                        loop::execute);
        loop.then(
                removed,
                loop::wake,
                none -> {
                    LOG.info("{} has left {}, and its log there was deleted", name, self);
                    forget(local, false);
                },
                cause -> {
                    fail(local.number, "deleted", cause);
                    forget(local, hasLog(name));
                });
    }

    /**
     * Returns whether the host has the group's log. A replica that has failed to stop still counts
     * as open.
     */
    private boolean hasLog(String name) {
        return host.group(name) != null
                || host.unopened().stream().anyMatch(each -> each.group().name().equals(name));
    }

    private void forget(LocalShard local, boolean hasLog) {
        open.remove(local.number);
        byName.remove(local.name());
        (hasLog ? stored : orphans).add(local.number);
        if (!hasLog && stores.isMarked(local.name())) {
            attempt(local.number, "deleted", () -> deleteFiles(local.number));
        }
    }

    private void deleteFiles(int shard) throws IOException {
        stores.delete(names.group(shard));
        orphans.remove(shard);
    }

    private void attempt(int shard, String verb, Action action) {
        Failure last = failures.get(shard);
        if (last == null || loop.nowNanos() - last.retryNanos() >= 0) {
            try {
                action.run();
                failures.remove(shard);
            } catch (IOException | RuntimeException e) {
                fail(shard, verb, e);
            }
        }
    }

    private void fail(int shard, String verb, Throwable cause) {
        String message =
                names.group(shard) + " could not be " + verb + " on " + self + ": " + cause;
        long retryNanos = loop.nowNanos() + RETRY_TIMEOUTS * loop.timeoutNanos();
        Failure last = failures.put(shard, new Failure(message, retryNanos));
        if (last == null || !last.message().equals(message)) {
            LOG.warn("{}. This will be retried", message, cause);
        }
    }
}
