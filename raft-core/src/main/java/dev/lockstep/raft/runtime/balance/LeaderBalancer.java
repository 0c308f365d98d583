package dev.lockstep.raft.runtime.balance;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.runtime.group.GroupHandle;
import dev.lockstep.raft.runtime.loop.Callbacks;
import dev.lockstep.raft.runtime.request.PendingCall;
import dev.lockstep.raft.runtime.turn.CoreLoop;
import dev.lockstep.raft.spi.EventLoop;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs one round of leadership transfers to hosts that lead fewer groups. The transfers are planned
 * once, from the leaders known at the start ({@link LeaderShares}).
 *
 * <p>Leader changes during a round can leave a small imbalance, which the next round corrects. A
 * target must be a healthy, up-to-date full voter of equal priority that reaches as many members as
 * the leader. Leadership would move back from any other.
 *
 * <p>No test asserts the limit on concurrent transfers.
 */
public final class LeaderBalancer {
    /** Limits concurrent transfers, so that they do not delay other work. */
    private static final int MAX_CONCURRENT_TRANSFERS = 32;

    private final NodeId self;
    private final CoreLoop loop;
    private final List<GroupHandle> groups;
    private final Callbacks callbacks;
    private final Map<GroupHandle, List<NodeId>> transferTargets = new ConcurrentHashMap<>();
    private final Queue<Transfer> transfers = new ConcurrentLinkedQueue<>();
    private final AtomicInteger activeChains = new AtomicInteger(MAX_CONCURRENT_TRANSFERS);
    private final ConcurrentSkipListMap<GroupId, NodeId> moved = new ConcurrentSkipListMap<>();
    private final ConcurrentSkipListMap<GroupId, RaftException> kept =
            new ConcurrentSkipListMap<>();
    private final CompletableFuture<LeaderBalance> future;

    private record Transfer(GroupHandle group, NodeId to) {}

    /** A group led by this host, and the nodes that could take it over. */
    private record Led(GroupHandle group, List<NodeId> transferTargets) {}

    /** The groups with the same voters. */
    private static final class VoterSet {
        final LeaderShares shares;
        final List<Led> led = new ArrayList<>();

        VoterSet(List<NodeId> voters) {
            shares = new LeaderShares(voters);
        }
    }

    public LeaderBalancer(
            NodeId self, CoreLoop loop, List<GroupHandle> groups, Callbacks callbacks) {
        this.self = self;
        this.loop = loop;
        this.groups = new ArrayList<>(groups);
        this.groups.removeIf(group -> group.context().isManaged());
        this.groups.sort(Comparator.comparing(GroupHandle::group));
        this.callbacks = callbacks;
        this.future = new PendingCall<LeaderBalance>(callbacks, loop).future();
    }

    /**
     * Starts the round after a delay that lets all leaders hear from a newly started host, and find
     * the voters with broken links.
     */
    public CompletableFuture<LeaderBalance> start(long delayNanos) {
        for (GroupHandle group : groups) {
            if (group.view().roleView().role() == Role.LEADER) {
                group.operator().surveyReach();
            }
        }
        CompletableFuture<Void> heard = new CompletableFuture<>();
        EventLoop.Cancellation unusedTimer =
                loop.loop().at(loop.clock().nanoTime() + delayNanos, () -> heard.complete(null));
        // Timers do not fire once the host is closed, but its groups stop.
        CompletableFuture<?> stopped =
                groups.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : groups.get(0).lifecycle().stopped();
        CompletableFuture<Void> unusedTransfers =
                CompletableFuture.anyOf(heard, stopped)
                        .thenCompose(now -> collectCandidates())
                        .thenRunAsync(this::plan, callbacks)
                        .thenRun(this::startTransfers)
                        .whenComplete(callbacks.failStop()::stageEnded);
        return future;
    }

    private void startTransfers() {
        for (int i = 0; i < MAX_CONCURRENT_TRANSFERS; i++) {
            transferNext();
        }
    }

    /** Collects each group's possible successors from its core loop. */
    private CompletableFuture<Void> collectCandidates() {
        return CompletableFuture.allOf(
                groups.stream()
                        .filter(group -> group.view().roleView().role() == Role.LEADER)
                        .map(
                                group ->
                                        group.operator()
                                                .transferTargets()
                                                .thenAccept(
                                                        eligible ->
                                                                transferTargets.put(
                                                                        group, eligible))
                                                .exceptionally(cause -> null)) // it has stopped
                        .toArray(CompletableFuture<?>[]::new));
    }

    private void plan() {
        Map<List<NodeId>, VoterSet> all = new LinkedHashMap<>();
        for (GroupHandle group : groups) {
            ReplicaId leader = group.view().roleView().leader();
            List<NodeId> voters = voters(group.view().configuration());
            if (leader != null && voters.contains(leader.node())) {
                VoterSet voterSet = all.computeIfAbsent(voters, VoterSet::new);
                voterSet.shares.add(leader.node());
                List<NodeId> eligible = transferTargets.get(group);
                if (eligible != null && leader.node().equals(self)) {
                    voterSet.led.add(new Led(group, eligible));
                }
            }
        }
        all.values().forEach(voterSet -> plan(voterSet, all.size() == 1));
    }

    private void plan(VoterSet voterSet, boolean onlySet) {
        TreeSet<NodeId> eligible = new TreeSet<>(List.of(self));
        voterSet.led.forEach(each -> eligible.addAll(each.transferTargets()));
        if (onlySet && voterSet.shares.isEven(eligible)) {
            return; // moving the remainder helps only to even out several sets
        }
        Map<NodeId, Integer> left = voterSet.shares.transfers(self, List.copyOf(eligible));
        for (Led each : voterSet.led) {
            for (NodeId to : each.transferTargets()) {
                if (left.getOrDefault(to, 0) > 0) {
                    left.merge(to, -1, Integer::sum);
                    transfers.add(new Transfer(each.group(), to));
                    break;
                }
            }
        }
    }

    /** Returns the sorted voters without witnesses, or none during a joint configuration. */
    private static List<NodeId> voters(@Nullable Configuration configuration) {
        if (configuration == null || configuration.membership().isJoint()) {
            return List.of();
        }
        Membership membership = configuration.membership();
        List<NodeId> voters = new ArrayList<>(membership.voters().size());
        for (ReplicaId voter : membership.voters()) {
            if (!voter.isWitness()) {
                voters.add(voter.node());
            }
        }
        return voters;
    }

    /** Runs queued transfers one at a time. Thread-safe. */
    private void transferNext() {
        for (Transfer next = transfers.poll(); next != null; next = transfers.poll()) {
            GroupId group = next.group().group();
            CompletableFuture<Void> given =
                    next.group()
                            .operator()
                            .transferIfEligible(next.to())
                            .handle((leader, cause) -> recordOutcome(group, leader, cause));
            if (!given.isDone()) {
                CompletableFuture<Void> unusedNext =
                        given.thenRun(this::transferNext)
                                .whenComplete(callbacks.failStop()::stageEnded);
                return;
            }
        }
        if (activeChains.decrementAndGet() == 0) {
            future.complete(new LeaderBalance(moved, kept));
        }
    }

    private @Nullable Void recordOutcome(
            GroupId group, @Nullable NodeId leader, @Nullable Throwable cause) {
        if (leader != null) {
            moved.put(group, leader);
        } else if (cause instanceof RaftException reason) {
            kept.put(group, reason);
        }
        return null;
    }
}
