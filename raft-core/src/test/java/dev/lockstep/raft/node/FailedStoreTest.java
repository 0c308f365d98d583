package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import dev.lockstep.raft.spi.SnapshotSource;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A state machine whose own store has failed is neither called nor trusted again. */
@Timeout(120)
class FailedStoreTest {
    private static final List<NodeId> ALONE = List.of(NodeId.of("n1"));

    private final ThreeHosts cluster = new ThreeHosts(RaftOptions.defaults());
    private final Store store = new Store();

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private static void pass(CountDownLatch latch) {
        try {
            assertThat(latch.await(60, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Fails on demand and records the calls that follow. */
    private static final class Store extends SumMachine implements DurableStateMachine {
        final ConcurrentLinkedQueue<String> calledAgain = new ConcurrentLinkedQueue<>();
        volatile Runnable beforeApply = () -> {};
        volatile Runnable beforeSync = () -> {};
        volatile boolean isLocked;
        volatile boolean failsToCommit;
        volatile boolean failsToSync;
        private volatile boolean failed;

        private void called(String what, boolean fails) throws IOException {
            if (failed) {
                calledAgain.add(what);
            }
            if (fails) {
                failed = true;
                throw new IOException("the store can't " + what);
            }
        }

        @Override
        public List<Note> open() throws IOException {
            if (isLocked) {
                throw new IOException("another process holds the lock");
            }
            return List.of();
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public Payload apply(Command command) {
            beforeApply.run();
            return super.apply(command);
        }

        @Override
        public void commit(List<Note> notes) throws IOException {
            called("commit", failsToCommit);
        }

        @Override
        public void sync() throws IOException {
            beforeSync.run();
            called("sync", failsToSync);
        }

        @Override
        public void clear() {}
    }

    private static void awaitFault(RaftGroup group) {
        Fault fault =
                await().atMost(30, TimeUnit.SECONDS)
                        .until(() -> group.status().fault(), found -> found != null);
        assertThat(fault.code()).isEqualTo(Fault.Code.STATE_MACHINE_FAILED);
    }

    @Test
    void failedOpenNamesItsCauseWithoutAdvisingARepair() throws Exception {
        store.isLocked = true;
        RaftGroup group = cluster.startAlone("n1").open("own", ALONE, store);

        awaitFault(group);
        assertThat(group.status().fault().message())
                .contains("another process holds the lock", "open the group again")
                .doesNotContainIgnoringCase("repair");
    }

    /** The snapshot is queued after those of two other groups, which hold both threads. */
    @Test
    void storeThatFailedToCommitIsNotSyncedForAPendingSnapshot() throws Exception {
        CountDownLatch begun = new CountDownLatch(2);
        CountDownLatch free = new CountDownLatch(1);
        class Slow extends SumMachine {
            @Override
            public SnapshotSource snapshot() {
                return out -> {
                    begun.countDown();
                    pass(free);
                };
            }
        }
        RaftHost host = cluster.startAlone("n1");
        RaftGroup group = host.open("own", ALONE, store);
        Payload unusedResponse;
        CompletableFuture<Long> unusedSnapshot;
        for (String name : List.of("slow-1", "slow-2")) {
            RaftGroup before = host.open(name, ALONE, new Slow());
            unusedResponse = get(before.propose(Payload.of(1)));
            unusedSnapshot = before.snapshot();
        }
        pass(begun);
        unusedResponse = get(group.propose(Payload.of(1)));
        unusedSnapshot = group.snapshot();
        unusedResponse = get(group.propose(Payload.of(1))); // runs after the snapshot is captured

        store.failsToCommit = true;
        CompletableFuture<Payload> unusedLast = group.propose(Payload.of(1));
        awaitFault(group);
        free.countDown();
        group.close();
        Void unusedEnd = get(group.stopped());

        assertThat(store.calledAgain).isEmpty();
        assertThat(cluster.disk("n1").snapshots.list(GroupId.of("own"))).isEmpty();
    }

    @Test
    void storeThatFailedToSyncIsNotUsedAgain() throws Exception {
        RaftGroup group = cluster.startAlone("n1").open("own", ALONE, store);
        Payload unusedResponse = get(group.propose(Payload.of(1)));
        CountDownLatch applies = new CountDownLatch(1);
        CountDownLatch mayApply = new CountDownLatch(1);
        store.failsToSync = true;
        CountDownLatch syncs = new CountDownLatch(1);
        store.beforeSync =
                () -> {
                    syncs.countDown();
                    pass(applies);
                };
        CompletableFuture<Long> unusedSnapshot = group.snapshot();
        pass(syncs); // or the blocked command could be queued before the snapshot's capture
        store.beforeApply =
                () -> {
                    applies.countDown();
                    pass(mayApply);
                };
        CompletableFuture<Payload> unusedLast = group.propose(Payload.of(1));
        awaitFault(group);
        mayApply.countDown();
        group.close();
        Void unusedEnd = get(group.stopped());
        assertThat(store.calledAgain).isEmpty();
    }
}
