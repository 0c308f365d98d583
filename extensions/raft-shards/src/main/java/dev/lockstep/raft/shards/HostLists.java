package dev.lockstep.raft.shards;

import dev.lockstep.raft.concurrent.ManagedFuture;
import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Checks, plans and sets host lists. Thread-safe. */
final class HostLists {
    /** A new host can be ready a moment before it has connected to this one. */
    private static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ShardNames names;
    private final Directory directory;
    private final Supplier<HostView> hosts;
    private final ControlLoop loop;
    private final Queue<Waiter> waiters = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;

    private record Waiter(List<NodeId> nodes, long untilNanos, CompletableFuture<Void> known) {}

    private record Planned(Layout layout, ShardPlan plan) {}

    HostLists(ShardNames names, Directory directory, Supplier<HostView> hosts, ControlLoop loop) {
        this.names = names;
        this.directory = directory;
        this.hosts = hosts;
        this.loop = loop;
    }

    CompletableFuture<ShardPlan> plan(List<NodeId> nodes) {
        return planned(nodes).thenApply(Planned::plan);
    }

    CompletableFuture<ShardPlan> set(List<NodeId> nodes) {
        return planned(nodes)
                .thenCompose(
                        planned ->
                                directory
                                        .propose(DirectoryFormat.setLayout(planned.layout()))
                                        .thenCompose(result -> finish(nodes, planned, result)));
    }

    /**
     * Retries a list that was not applied, or reads so that the local status shows it. If the read
     * fails, the list is still set.
     */
    private CompletableFuture<ShardPlan> finish(
            List<NodeId> nodes, Planned planned, Payload result) {
        return result.equals(DirectoryMachine.APPLIED)
                ? directory.group().read(Payload.EMPTY).handle((count, cause) -> planned.plan())
                : set(nodes); // another list came first
    }

    private CompletableFuture<Planned> planned(List<NodeId> nodes) {
        return directory
                .group()
                .read(Payload.EMPTY)
                .exceptionallyCompose(error -> CompletableFuture.failedFuture(explain(error)))
                .thenCompose(count -> awaitKnown(nodes))
                .thenApplyAsync(none -> compute(nodes), loop.managed().loop()::execute);
    }

    /** Completes once every node is listed or runs the set, or else after a short wait. */
    private CompletableFuture<Void> awaitKnown(List<NodeId> nodes) {
        Waiter waiter = new Waiter(nodes, loop.nowNanos() + CONNECT_NANOS, new ManagedFuture<>());
        waiters.add(waiter);
        if (stopped) {
            stop();
        }
        loop.wake();
        return waiter.known();
    }

    /** Ends the waits that are over. Called in each round. */
    void review(HostView view) {
        DirectoryState state = directory.state();
        for (Waiter waiter : waiters) {
            if (state == null
                    || loop.nowNanos() - waiter.untilNanos() >= 0
                    || waiter.nodes().stream().allMatch(node -> isKnown(node, state, view))) {
                waiter.known().complete(null);
            } else {
                loop.soon();
            }
        }
        waiters.removeIf(waiter -> waiter.known().isDone());
    }

    private static boolean isKnown(NodeId node, DirectoryState state, HostView view) {
        return view.advertised(node) != null || state.layout().host(node) != null;
    }

    void stop() {
        stopped = true;
        NotDone closed = new NotDone(NotDone.Reason.CLOSED, "this host is closed");
        waiters.forEach(waiter -> waiter.known().completeExceptionally(closed));
    }

    private Throwable explain(Throwable error) {
        return RaftException.in(error) instanceof NotDone cause
                        && cause.reason() != NotDone.Reason.CLOSED
                        && directory.group().status().leader() == null
                ? new NotDone(
                        cause.reason(),
                        "%s. This host follows no leader of %s. %s"
                                .formatted(
                                        cause.getMessage(),
                                        names.directory(),
                                        ShardStatus.Reason.NO_DIRECTORY.remedy()))
                : error;
    }

    private Planned compute(List<NodeId> nodes) {
        DirectoryState state = directory.state();
        Configuration members = directory.group().members();
        UUID history = directory.group().history().orElse(null);
        if (state == null || members == null || history == null) {
            throw refused("the set has not been created yet");
        }
        if (state.count() != names.count()) {
            throw refused(names.otherCount(state.count()));
        }
        Layout old = state.layout();
        // A restore can give the shards more voters than the list has hosts.
        boolean staysOnOneHost =
                nodes.size() == 1
                        && old.hosts().size() == 1
                        && IntStream.range(0, state.count())
                                .allMatch(shard -> state.voters(shard).size() == 1);
        if (nodes.size() < old.replicas() && !staysOnOneHost) {
            throw refused(
                    "each shard has %d replicas, which need as many hosts, but the list has only %s"
                            .formatted(old.replicas(), nodes));
        }
        HostView view = hosts.get();
        List<Layout.Host> listed = new ArrayList<>();
        for (NodeId node : nodes) {
            Layout.Host running = view.describe(node);
            Layout.Host known =
                    running != null || directory.isRestored(state) ? running : old.host(node);
            if (known == null) {
                throw refused(unknown(node, view));
            }
            listed.add(known);
        }
        Layout next = Planner.next(state, Nodes.of(members.membership().voters()), listed, history);
        return new Planned(
                next, Planner.describe(names, state, next, node -> view.isRecovered(node, old)));
    }

    private String unknown(NodeId node, HostView view) {
        Advertisement theirs = view.advertised(node);
        if (theirs != null) {
            return "host %s is configured for %d shards, not %d"
                    .formatted(node, theirs.count(), names.count());
        }
        return view.connected().contains(node)
                ? "host " + node + " does not run this shard set. Start the set there first"
                : ("host %s is unknown or down; the connected hosts are %s. Start"
                                + " it first, with all hosts among its peers")
                        .formatted(node, view.connected());
    }

    private NotDone refused(String cause) {
        return new NotDone(
                NotDone.Reason.REFUSED,
                "the hosts of '" + names.set() + "' were not changed: " + cause);
    }
}
