package dev.lockstep.raft.runtime;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.LeaderBalance;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.model.Role;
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
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Hands leaderships over to hosts that lead fewer groups, once. What is to go where is settled at
 * the beginning, by the leaders that are known then ({@link LeaderShares}).
 */
final class Balancing {
    /** So many groups change their leaders at a time that nobody else waits for it. */
    private static final int AT_ONCE = 32;

    private final NodeId self;
    private final HostLoop host;
    private final List<GroupHandle> groups;
    private final Executor callbacks;
    private final Map<GroupHandle, List<NodeId>> substitutes = new ConcurrentHashMap<>();
    private final Queue<Gift> gifts = new ConcurrentLinkedQueue<>();
    private final AtomicInteger givers = new AtomicInteger(AT_ONCE);
    private final ConcurrentSkipListMap<GroupId, NodeId> moved = new ConcurrentSkipListMap<>();
    private final ConcurrentSkipListMap<GroupId, RaftException> kept =
            new ConcurrentSkipListMap<>();
    private final CompletableFuture<LeaderBalance> future;

    private record Gift(GroupHandle group, NodeId to) {}

    /** A group that this host leads, and who could lead it as well. */
    private record Led(GroupHandle group, List<NodeId> substitutes) {}

    /** The groups with the same voters. */
    private static final class Alike {
        final LeaderShares shares;
        final List<Led> led = new ArrayList<>();

        Alike(List<NodeId> voters) {
            shares = new LeaderShares(voters);
        }
    }

    /**
     * @param callbacks where the future completes
     */
    Balancing(NodeId self, HostLoop host, List<GroupHandle> groups, Callbacks callbacks) {
        this.self = self;
        this.host = host;
        this.groups = new ArrayList<>(groups);
        this.groups.sort(Comparator.comparing(GroupHandle::group));
        this.callbacks = callbacks;
        this.future = new PendingCall<LeaderBalance>(callbacks, host).future();
    }

    /**
     * @param patienceNanos by then whoever has just come was heard by the leaders of all groups
     */
    CompletableFuture<LeaderBalance> begin(long patienceNanos) {
        CompletableFuture<Void> heard = new CompletableFuture<>();
        EventLoop.Cancellation unusedTimer =
                host.loop().at(host.clock().nanoTime() + patienceNanos, () -> heard.complete(null));
        // No time comes any more once the host is closed, but then its groups stop.
        CompletableFuture<?> stopped =
                groups.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : groups.get(0).life().stopped();
        CompletableFuture<Void> unusedGifts =
                CompletableFuture.anyOf(heard, stopped)
                        .thenCompose(now -> ask())
                        .thenRunAsync(this::settle, callbacks)
                        .thenRun(this::giveAll);
        return future;
    }

    private void giveAll() {
        for (int i = 0; i < AT_ONCE; i++) {
            give();
        }
    }

    /** The loops that own the groups know who could take over. */
    private CompletableFuture<Void> ask() {
        return CompletableFuture.allOf(
                groups.stream()
                        .filter(group -> group.view().part().role() == Role.LEADER)
                        .map(
                                group ->
                                        group.operator()
                                                .substitutes()
                                                .thenAccept(able -> substitutes.put(group, able))
                                                .exceptionally(why -> null)) // it has stopped
                        .toArray(CompletableFuture<?>[]::new));
    }

    private void settle() {
        Map<List<NodeId>, Alike> all = new LinkedHashMap<>();
        for (GroupHandle group : groups) {
            ReplicaId leader = group.view().part().leader();
            List<NodeId> voters = voters(group.view().configuration());
            if (leader != null && voters.contains(leader.node())) {
                Alike alike = all.computeIfAbsent(voters, Alike::new);
                alike.shares.add(leader.node());
                List<NodeId> able = substitutes.get(group);
                if (able != null && leader.node().equals(self)) {
                    alike.led.add(new Led(group, able));
                }
            }
        }
        all.values().forEach(this::settle);
    }

    private void settle(Alike alike) {
        TreeSet<NodeId> able = new TreeSet<>(List.of(self));
        alike.led.forEach(each -> able.addAll(each.substitutes()));
        Map<NodeId, Integer> left = alike.shares.gifts(self, List.copyOf(able));
        for (Led each : alike.led) {
            for (NodeId to : each.substitutes()) {
                if (left.getOrDefault(to, 0) > 0) {
                    left.merge(to, -1, Integer::sum);
                    gifts.add(new Gift(each.group(), to));
                    break;
                }
            }
        }
    }

    /** Those that may lead, sorted; none while the members change. */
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

    /** One gift after the other, by any thread. */
    private void give() {
        for (Gift next = gifts.poll(); next != null; next = gifts.poll()) {
            GroupId group = next.group().group();
            CompletableFuture<Void> given =
                    next.group()
                            .operator()
                            .giveTo(next.to())
                            .handle((leader, why) -> note(group, leader, why));
            if (!given.isDone()) {
                CompletableFuture<Void> unusedNext = given.thenRun(this::give);
                return;
            }
        }
        if (givers.decrementAndGet() == 0) {
            future.complete(new LeaderBalance(moved, kept));
        }
    }

    private @Nullable Void note(GroupId group, @Nullable NodeId leader, @Nullable Throwable why) {
        if (leader != null) {
            moved.put(group, leader);
        } else if (why instanceof RaftException reason) {
            kept.put(group, reason);
        }
        return null;
    }
}
