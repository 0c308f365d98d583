package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Overloaded;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.MemoryBudget;
import dev.lockstep.raft.spi.MemoryUse;
import dev.lockstep.raft.spi.ResourceUse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests and log entries stay within the memory budget while a disk or state machine hangs. */
@Timeout(120)
class LogMemoryTest {
    private static final int BUDGET_BYTES = 4 << 20;
    private static final Payload LARGE = Payload.wrap(new byte[32 << 10]);
    private static final Payload KEEP_ALIVE = Payload.wrap(new byte[1000]);

    /** Twice the budget. */
    private static final int COMMANDS = 256;

    /** No retransmission, handover or timeout happens within a test. */
    private static final RaftOptions LONG_TIMEOUTS =
            RaftOptions.defaults()
                    .with()
                    .electionTimeout(Duration.ofMinutes(2))
                    .heartbeatInterval(Duration.ofMillis(50))
                    .proposalTimeout(Duration.ofMinutes(10))
                    .build();

    private final ThreeHosts cluster = new ThreeHosts(LONG_TIMEOUTS).memoryBytes(BUDGET_BYTES);
    private final CountDownLatch disk = new CountDownLatch(1);
    private final Hang hang = new Hang();
    private volatile @Nullable Stuck stuck;

    private static class Counter extends SumMachine {
        @Override
        public Payload apply(Command command) {
            return Payload.of(applied.incrementAndGet());
        }

        @Override
        public boolean isEssential(Payload command) {
            return command.equals(KEEP_ALIVE);
        }
    }

    private final class Stuck extends Counter {
        @Override
        public Payload apply(Command command) {
            if (this.equals(stuck)) {
                hang.here();
            }
            return super.apply(command);
        }
    }

    @AfterEach
    void stop() throws IOException {
        disk.countDown();
        hang.end();
        cluster.close();
    }

    @Test
    void leaderWithAHungDiskRefusesCommandsButNotKeepAlives() throws Exception {
        cluster.startAll(Counter::new);
        String leader = cluster.leader();
        RaftGroup group = cluster.on(leader);
        get(group.propose(LARGE));
        cluster.disk(leader).maySync = disk;

        assertThat(proposeUntilRefused(group, LARGE))
                .isInstanceOf(Overloaded.class)
                .hasMessageContainingAll("not yet synced", "memory-bytes");
        assertThat(proposeUntilRefused(group, Payload.wrap(new byte[999]))).isNotNull();
        assertThat(proposeUntilRefused(cluster.on(ThreeHosts.otherThan(leader)), LARGE))
                .isInstanceOf(Overloaded.class);
        assertThat(memory(leader).usedBytes(MemoryUse.LOG)).isBetween(1L << 19, BUDGET_BYTES / 2L);
        for (RaftGroup any : cluster.groups()) {
            get(any.propose(KEEP_ALIVE));
        }
        get(group.openSession());

        disk.countDown();
        eventually(() -> memory(leader).usedBytes(MemoryUse.LOG) == 0);
        get(group.propose(LARGE));
    }

    @Test
    void followerWithAHungDiskDropsAppendsAndResumesWithoutARetransmission() throws Exception {
        cluster.startAll(Counter::new);
        String follower = cluster.follower();
        RaftGroup leader = cluster.on(cluster.leader());
        get(cluster.on(follower).awaitReady());
        // A follower can be ready before it has acknowledged the probe that further appends await.
        eventually(() -> get(leader.report()).peers().stream().allMatch(peer -> peer.match() > 0));
        long term = leader.status().term();
        cluster.disk(follower).maySync = disk;

        // The remainder must fit in the follower's inbound queue, which drops appends unannounced.
        int commands = 42;
        for (int i = 0; i < commands; i++) {
            get(leader.propose(LARGE));
        }
        eventually(() -> memory(follower).usedBytes(MemoryUse.LOG) > 0);
        assertThat(cluster.on(follower).status().lastIndex()).isLessThan(commands);
        assertThat(memory(follower).usedBytes(MemoryUse.LOG)).isLessThan(BUDGET_BYTES / 3);

        disk.countDown();
        assertThat(get(cluster.on(follower).awaitReady())).isGreaterThan(commands);
        assertThat(leader.status().term()).isEqualTo(term);
    }

    @Test
    void followerAppendsWhileLeadersOnItsHostHoldAllLogMemory() throws Exception {
        cluster.startAll(Counter::new);
        String follower = cluster.follower();
        memory(follower).account(MemoryUse.LOG).charge(BUDGET_BYTES);
        while (memory(follower).account(MemoryUse.LOG).tryCharge(LARGE.size())) {} // all loans

        get(cluster.on(cluster.leader()).propose(LARGE));
        assertThat(get(cluster.on(follower).awaitReady())).isGreaterThan(1);
    }

    @Test
    void entriesForAStuckStateMachineAreEvictedAndReloaded() throws Exception {
        List<Stuck> machines = List.of(new Stuck(), new Stuck(), new Stuck());
        cluster.startAll(machines.iterator()::next);
        String follower = cluster.follower();
        RaftGroup leader = cluster.on(cluster.leader());
        Stuck machine = machines.get(ThreeHosts.NODES.indexOf(follower));
        stuck = machine;

        write(leader);
        eventually(() -> cluster.on(follower).status().commit() > COMMANDS);
        assertThat(memory(follower).usedBytes(MemoryUse.APPLY)).isBetween(1L, BUDGET_BYTES / 16L);
        eventually(() -> memory(follower).usedBytes() < BUDGET_BYTES / 2);

        hang.end();
        eventually(() -> machine.applied.get() == COMMANDS);
    }

    @Test
    void replayWaitsForMemoryAndReadsSmallPages() throws Exception {
        write(cluster.startAlone("n1").open("sum", new Counter()));
        cluster.stop("n1");
        RaftHost host = cluster.startAlone("n1");
        MemoryBudget.Account others = host.memory().account(MemoryUse.APPLY);
        others.charge(BUDGET_BYTES);
        while (host.memory().account(MemoryUse.APPLY).tryCharge(4096)) {} // empties the pool
        AtomicLong peak = new AtomicLong();
        Counter machine =
                new Counter() {
                    @Override
                    public Payload apply(Command command) {
                        peak.accumulateAndGet(host.memory().usedBytes(MemoryUse.APPLY), Math::max);
                        return super.apply(command);
                    }
                };
        RaftGroup group = host.open("sum", machine);
        eventually(() -> group.status().commit() > COMMANDS);
        assertThat(machine.applied).hasValue(0);

        others.close();
        get(group.awaitReady());
        assertThat(machine.applied).hasValue(COMMANDS);
        assertThat(peak).hasValueBetween(1, BUDGET_BYTES / 6);
    }

    @Test
    void pageShrinksIfOthersTakeTheMemoryWhileItIsRead() throws Exception {
        RaftGroup before = cluster.startAlone("n1").open("sum", new Counter());
        for (int i = 0; i < 20; i++) {
            get(before.propose(Payload.wrap(new byte[10_000])));
        }
        cluster.stop("n1");
        RaftHost host = cluster.startAlone("n1");
        MemoryBudget budget = host.memory();
        cluster.disk("n1").beforeRead =
                maxBytes -> {
                    if (maxBytes != BUDGET_BYTES / 32) {
                        return; // not a full page of the replay
                    }
                    // The one large loan, and then all that is free.
                    assertThat(budget.account(MemoryUse.APPLY).tryCharge(BUDGET_BYTES)).isTrue();
                    budget.account(MemoryUse.APPLY).charge(budget.freeBytes(MemoryUse.APPLY));
                };
        Counter machine = new Counter();
        get(host.open("sum", machine).awaitReady());
        assertThat(machine.applied).hasValue(20);
        assertThat(budget.usedBytes(MemoryUse.APPLY)).isGreaterThan(BUDGET_BYTES);
    }

    @Test
    void smallCommandsReplayAndApplyWhileStuckStateMachinesHoldAllApplyMemory() throws Exception {
        Payload ordinary = Payload.wrap(new byte[10_000]);
        RaftHost first = cluster.startAlone("n1");
        RaftGroup before = first.open("sum", new Counter());
        for (int i = 0; i < 20; i++) {
            get(before.propose(ordinary));
        }
        for (int i = 0; i < 3; i++) {
            get(first.open("stuck" + i, new Counter()).propose(Payload.wrap(new byte[500_000])));
        }
        cluster.stop("n1");
        RaftHost host = cluster.stallingAfter(Duration.ofMillis(200)).startAlone("n1");
        CountDownLatch entered = new CountDownLatch(3);
        for (int i = 0; i < 3; i++) {
            Counter machine =
                    new Counter() {
                        @Override
                        public Payload apply(Command command) {
                            entered.countDown();
                            hang.here();
                            return super.apply(command);
                        }
                    };
            RaftGroup unused = host.open("stuck" + i, machine);
        }
        entered.await();
        host.memory().account(MemoryUse.APPLY).charge(host.memory().freeBytes(MemoryUse.APPLY));
        assertThat(owners(host, "memory/apply"))
                .containsExactly("group stuck0", "group stuck1", "group stuck2");

        Counter machine = new Counter();
        RaftGroup healthy = host.open("sum", machine);
        get(healthy.awaitReady());
        assertThat(machine.applied).hasValue(20);
        assertThat(get(healthy.propose(ordinary)).asLong()).isEqualTo(21);

        CompletableFuture<Payload> large = healthy.propose(Payload.wrap(new byte[100_000]));
        hang.end();
        assertThat(get(large).asLong()).isEqualTo(22);
    }

    @Test
    void groupsWithoutAQuorumDoNotStopAHealthyGroup() throws Exception {
        cluster.startAll(Counter::new);
        String node = cluster.leader();
        List<CompletableFuture<Payload>> pending = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            RaftGroup alone = cluster.host(node).open("alone" + i, new Counter());
            for (int n = 0;
                    n < 10_000 && (n == 0 || !pending.get(pending.size() - 1).isDone());
                    n++) {
                pending.add(alone.propose(Payload.of(1)));
            }
            assertThat(failureOf(pending.get(pending.size() - 1)))
                    .hasMessageContaining("memory-bytes is " + BUDGET_BYTES);
        }
        get(cluster.on(node).propose(LARGE));
        assertThat(owners(cluster.host(node), "memory/requests"))
                .startsWith("group alone0", "group alone1");

        MemoryBudget budget = memory(node);
        cluster.stop(node);
        assertThat(budget.usedBytes(MemoryUse.REQUESTS)).isZero();
    }

    private static List<String> owners(RaftHost host, String resource) {
        return host.resources().stream()
                .filter(use -> use.name().equals(resource))
                .flatMap(use -> use.owners().stream())
                .map(ResourceUse.Owner::name)
                .toList();
    }

    private MemoryBudget memory(String node) {
        return cluster.host(node).memory();
    }

    private static void write(RaftGroup group) throws Exception {
        for (int i = 0; i < COMMANDS; i++) {
            Throwable failure;
            do {
                failure = failureOf(group.propose(LARGE));
            } while (failure instanceof Overloaded);
            assertThat(failure).isNull();
        }
    }

    private static @Nullable Throwable proposeUntilRefused(RaftGroup group, Payload command)
            throws Exception {
        Throwable failure = null;
        for (int i = 0; i < COMMANDS && failure == null; i++) {
            failure = failureOf(group.propose(command));
        }
        return failure;
    }

    private static @Nullable Throwable failureOf(CompletableFuture<Payload> call) throws Exception {
        return get(call.handle((result, failure) -> failure));
    }

    private static void eventually(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(30)).until(condition);
    }
}
