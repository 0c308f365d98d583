package dev.lockstep.raft.shards;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.DiskFullException;
import dev.lockstep.raft.model.Founding;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.LogStore;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.Storage;
import dev.lockstep.raft.spi.StoredReplica;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Checks, from the hosts' listeners and logs, that no group is founded twice, loses a voter that it
 * needs, or has a voter's copy deleted.
 */
final class Invariants {
    private final Consumer<String> breach;
    private final Map<GroupId, UUID> histories = new HashMap<>();
    private final Map<GroupId, Configuration> committed = new TreeMap<>();
    private final Set<ReplicaId> destroyed = new HashSet<>();
    private final Set<ReplicaId> deleted = new HashSet<>();

    private final Set<List<Object>> seen = new HashSet<>();

    int replicas = 3;
    boolean failsRemovals;

    /** Whether the test itself deletes voters. */
    boolean ignoresDeletions;

    /** Whether a second directory may be founded, which is harmless while it stays empty. */
    boolean ignoresDirectory;

    /** Counts the steps of moves: new and newly committed configurations, and deletions. */
    long steps;

    /** Counts the replicas that have become voters of a shard after its founding. */
    int copies;

    Invariants(Consumer<String> breach) {
        this.breach = breach;
    }

    RaftListener listener(Supplier<RaftHost> host) {
        return new RaftListener() {
            @Override
            public void configurationChanged(GroupId group, Configuration configuration) {
                steps += seen.add(List.of(group, configuration)) ? 1 : 0;
                if (configuration.committed()
                        && !Founding.isPlaceholder(configuration.membership().voters().get(0))) {
                    committed(group, configuration);
                }
            }

            @Override
            public void leadershipTaken(GroupId group, long term) {
                if (ignoresDirectory && isDirectory(group)) {
                    return;
                }
                UUID history = host.get().group(group.name()).history().orElseThrow();
                if (!histories.computeIfAbsent(group, first -> history).equals(history)) {
                    breach.accept(group + " was founded twice");
                }
            }
        };
    }

    private void committed(GroupId group, Configuration next) {
        Configuration last = committed.get(group);
        if (last != null && last.index() >= next.index()) {
            return;
        }
        committed.put(group, next);
        List<ReplicaId> voters = next.membership().voters();
        if (voters.stream().anyMatch(deleted::contains)) {
            breach.accept(group + " has a voter that was deleted: " + next);
        }
        if (last != null) {
            List<ReplicaId> before = last.membership().voters();
            long intact = before.stream().filter(voter -> !destroyed.contains(voter)).count();
            if (voters.size() < Math.min(intact, replicas)) {
                breach.accept(group + " lowered its voters from " + last + " to " + next);
            }
            if (!isDirectory(group)) {
                copies += (int) voters.stream().filter(voter -> !before.contains(voter)).count();
            }
        }
    }

    private static boolean isDirectory(GroupId group) {
        return group.name().endsWith("-directory");
    }

    Storage watch(Storage storage) {
        return (cluster, node) -> {
            LogStore store = storage.open(cluster, node);
            return (LogStore)
                    Proxy.newProxyInstance(
                            LogStore.class.getClassLoader(),
                            new Class<?>[] {LogStore.class},
                            (proxy, method, arguments) -> {
                                if (method.getName().equals("remove")) {
                                    if (failsRemovals) {
                                        throw new DiskFullException("injected");
                                    }
                                    deleting(store, (GroupId) arguments[0]);
                                }
                                try {
                                    return method.invoke(store, arguments);
                                } catch (InvocationTargetException e) {
                                    throw e.getCause();
                                }
                            });
        };
    }

    private void deleting(LogStore store, GroupId group) {
        steps++;
        for (StoredReplica stored : store.replicas()) {
            if (stored.group().equals(group) && !ignoresDeletions) {
                deleted.add(stored.replica());
                Configuration now = committed.get(group);
                if (now == null
                        ? stored.entries() > 0
                        : now.membership().isVoter(stored.replica())) {
                    breach.accept(stored + " was deleted, but is needed: " + now);
                }
            }
        }
    }

    void destroyed(Set<ReplicaId> replicas) {
        destroyed.addAll(replicas);
    }

    void restored() {
        histories.clear();
        committed.clear();
    }

    /** Returns whether this many groups would each keep a quorum without any one disk. */
    boolean mayLoseDisk(int groups) {
        return committed.size() == groups
                && committed.values().stream()
                        .map(Configuration::membership)
                        .allMatch(
                                members ->
                                        members.voters().size() >= replicas
                                                && members.replicas().stream()
                                                        .noneMatch(destroyed::contains));
    }
}
