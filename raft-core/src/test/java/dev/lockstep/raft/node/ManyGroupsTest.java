package dev.lockstep.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.HostAnswer;
import dev.lockstep.raft.message.HostQuestion;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftListener;
import dev.lockstep.raft.spi.ReadLevel;
import dev.lockstep.raft.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hundreds of groups on three hosts quiesce, and wake on use or when their leader is lost. */
@Tag("slow")
class ManyGroupsTest {
    private static final int GROUPS = 300;
    private static final RaftOptions OPTIONS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMillis(500))
                    .sleepAfter(Duration.ofSeconds(1))
                    .build();

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    /** The quiescent groups of each node. */
    private final Map<String, Set<GroupId>> quiescent = new HashMap<>();

    /** The leader of each group's latest term. Hosts may report their terms out of order. */
    private final Map<GroupId, NodeId> leaders = new HashMap<>();

    private final Map<GroupId, Long> terms = new HashMap<>();

    private final Set<NodeId> suspected = new HashSet<>();
    private volatile boolean losesResignations;
    private final AtomicInteger ofReplicas = new AtomicInteger();
    private final AtomicInteger ofHosts = new AtomicInteger();
    private final AtomicInteger woken = new AtomicInteger();

    private final class Watch implements RaftListener {
        private final String node;

        Watch(String node) {
            this.node = node;
        }

        @Override
        public void sleeps(GroupId group, boolean now) {
            note(
                    () -> {
                        Set<GroupId> here = quiescent.computeIfAbsent(node, key -> new HashSet<>());
                        if (now) {
                            here.add(group);
                        } else {
                            here.remove(group);
                            woken.incrementAndGet();
                        }
                    });
        }

        @Override
        public void hostSuspected(NodeId host, int sleepers) {
            note(() -> suspected.add(host));
        }

        @Override
        public void roleChanged(GroupId group, Role role, long term, @Nullable NodeId leader) {
            if (role == Role.LEADER) {
                note(
                        () -> {
                            if (terms.merge(group, term, Math::max) == term) {
                                leaders.put(group, NodeId.of(node));
                            }
                        });
            }
        }
    }

    private void note(Runnable what) {
        lock.lock();
        try {
            what.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void await(String what, BooleanSupplier condition) throws InterruptedException {
        long left = TimeUnit.SECONDS.toNanos(60);
        lock.lock();
        try {
            while (!condition.getAsBoolean()) {
                assertThat(left).as("time left for: " + what).isPositive();
                left = changed.awaitNanos(left);
            }
        } finally {
            lock.unlock();
        }
    }

    private int quiescentOn(String node) {
        return quiescent.getOrDefault(node, Set.of()).size();
    }

    private boolean allQuiescent() {
        return ThreeHosts.NODES.stream().allMatch(node -> quiescentOn(node) == GROUPS);
    }

    /** Counts a host's outgoing messages. */
    private Transport counting(Transport carrier) {
        return new PassingTransport(carrier) {
            @Override
            public boolean send(NodeId to, Envelope envelope) {
                if (losesResignations && envelope.message() instanceof Resignation) {
                    return true;
                }
                boolean ofHost =
                        envelope.message() instanceof HostQuestion
                                || envelope.message() instanceof HostAnswer;
                (ofHost ? ofHosts : ofReplicas).incrementAndGet();
                return super.send(to, envelope);
            }
        };
    }

    private static String name(int group) {
        return "group-" + group;
    }

    @Test
    void idleGroupsQuiesceAndWakeOnUseOrLeaderLoss() throws Exception {
        try (ThreeHosts hosts =
                new ThreeHosts(OPTIONS).through(this::counting).listenedToBy(Watch::new)) {
            Map<String, RaftGroup[]> groups = new TreeMap<>();
            for (String node : ThreeHosts.NODES) {
                groups.put(node, open(hosts.startHost(node), GROUPS));
            }
            await("all are led", () -> leaders.size() == GROUPS);
            await("all quiesce", this::allQuiescent);
            // No group sends a message while the hosts probe each other several times.
            ofReplicas.set(0);
            awaitProbes();
            assertThat(ofReplicas.get()).isZero();

            // A request wakes only its group.
            for (String node : ThreeHosts.NODES) {
                ThreeHosts.get(groups.get(node)[7].propose(Payload.of(1)));
            }
            assertThat(
                            ThreeHosts.get(
                                            groups.get("n2")[7].read(
                                                    Payload.EMPTY, ReadLevel.LINEARIZABLE))
                                    .asLong())
                    .isEqualTo(3);
            assertThat(ThreeHosts.NODES).allMatch(node -> quiescentOn(node) >= GROUPS - 1);
            await("all quiesce again", this::allQuiescent);

            // The host that leads the most groups is cut off without warning.
            String lost = busiestLeader();
            Set<GroupId> led = ledBy(lost);
            hosts.cut(lost);
            await("it is suspected", () -> suspected.contains(NodeId.of(lost)));
            await(
                    "others lead all that it led",
                    () -> led.stream().noneMatch(group -> leaders.get(group).value().equals(lost)));
            String other = ThreeHosts.otherThan(lost);
            for (int i = 0; i < GROUPS; i += 30) {
                ThreeHosts.get(groups.get(other)[i].propose(Payload.of(1)));
            }

            // It reconnects, and all groups quiesce again.
            hosts.join(lost);
            await("all quiesce at last", this::allQuiescent);
        }
    }

    /**
     * A closing leader resigns, so quiescent followers need not wait for host failure detection.
     */
    @Test
    void groupClosedOnOneHostElectsAnotherLeaderWhileOtherGroupsStayQuiescent() throws Exception {
        try (ThreeHosts hosts =
                new ThreeHosts(OPTIONS).through(this::counting).listenedToBy(Watch::new)) {
            Map<String, RaftGroup[]> groups = new TreeMap<>();
            for (String node : ThreeHosts.NODES) {
                groups.put(node, open(hosts.startHost(node), 2));
            }
            await(
                    "all quiesce",
                    () -> ThreeHosts.NODES.stream().allMatch(node -> quiescentOn(node) == 2));
            String leader = leaders.get(GroupId.of(name(0))).value();
            groups.get(leader)[0].close();
            await("another leads", () -> !leaders.get(GroupId.of(name(0))).value().equals(leader));
            assertThat(ThreeHosts.NODES)
                    .allMatch(node -> quiescent.get(node).contains(GroupId.of(name(1))));
            assertThat(suspected).isEmpty();
        }
    }

    /** The host had another boot id at the previous quiescence, which is no reason to wake now. */
    @Test
    void hostRestartBeforeQuiescenceWakesNoGroupLater() throws Exception {
        try (ThreeHosts hosts =
                new ThreeHosts(OPTIONS).through(this::counting).listenedToBy(Watch::new)) {
            Map<String, RaftGroup[]> groups = new TreeMap<>();
            for (String node : ThreeHosts.NODES) {
                groups.put(node, open(hosts.startHost(node), 1));
            }
            await(
                    "all quiesce",
                    () -> ThreeHosts.NODES.stream().allMatch(n -> quiescentOn(n) == 1));
            awaitProbes();
            String first = busiestLeader();
            hosts.stop(first);
            note(() -> quiescent.remove(first));
            groups.put(first, open(hosts.startHost(first), 1));
            String second = ThreeHosts.get(groups.get(first)[0].awaitLeader()).value();
            ThreeHosts.get(groups.get(second)[0].transferLeadership(NodeId.of(first)));
            await(
                    "all quiesce",
                    () -> ThreeHosts.NODES.stream().allMatch(n -> quiescentOn(n) == 1));
            int before = woken.get();
            awaitProbes();
            assertThat(woken.get()).isEqualTo(before);
        }
    }

    /** Waits until the hosts have probed each other several times. */
    private void awaitProbes() {
        int before = ofHosts.get();
        while (ofHosts.get() < before + 50) {
            Thread.onSpinWait();
        }
    }

    /**
     * The host responds to probes, so only the check of each group's leadership reveals the halt.
     */
    @Test
    void haltedLeaderIsDetectedOnALiveHostEvenIfItsResignationIsLost() throws Exception {
        losesResignations = true;
        int count = 8;
        try (ThreeHosts hosts =
                new ThreeHosts(OPTIONS).through(this::counting).listenedToBy(Watch::new)) {
            Map<String, RaftGroup[]> groups = new TreeMap<>();
            for (String node : ThreeHosts.NODES) {
                groups.put(node, open(hosts.startHost(node), count));
            }
            await(
                    "all quiesce",
                    () -> ThreeHosts.NODES.stream().allMatch(node -> quiescentOn(node) == count));
            String failing = busiestLeader();
            Set<GroupId> led = ledBy(failing);
            assertThat(led).hasSizeGreaterThan(1);
            GroupId used = led.iterator().next();
            hosts.disk(failing).failNextSync = new IOException("injected failure");
            for (int i = 0; i < count; i++) {
                if (used.name().equals(name(i))) {
                    var unusedResponse = groups.get(failing)[i].propose(Payload.of(1));
                }
            }
            await(
                    "others lead",
                    () ->
                            led.stream()
                                    .noneMatch(
                                            group -> leaders.get(group).value().equals(failing)));
            assertThat(suspected).isEmpty();
        }
    }

    private static RaftGroup[] open(RaftHost host, int count) {
        RaftGroup[] opened = new RaftGroup[count];
        for (int i = 0; i < count; i++) {
            opened[i] = host.open(name(i), new SumMachine());
        }
        return opened;
    }

    private String busiestLeader() {
        return ThreeHosts.NODES.stream()
                .max((a, b) -> Integer.compare(ledBy(a).size(), ledBy(b).size()))
                .orElseThrow();
    }

    private Set<GroupId> ledBy(String node) {
        Set<GroupId> led = new HashSet<>();
        leaders.forEach(
                (group, leader) -> {
                    if (leader.value().equals(node)) {
                        led.add(group);
                    }
                });
        return led;
    }
}
