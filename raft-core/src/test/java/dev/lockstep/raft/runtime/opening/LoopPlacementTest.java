package dev.lockstep.raft.runtime.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.loop.SerialPool;
import dev.lockstep.raft.runtime.queue.ApplyLoops;
import dev.lockstep.raft.runtime.queue.QueryLoops;
import dev.lockstep.raft.runtime.replica.Replicas;
import dev.lockstep.raft.runtime.turn.RecordingTransport;
import dev.lockstep.raft.spi.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Assignment of groups to loops, which the test runs manually. */
class LoopPlacementTest {
    private static final GroupId ONE = GroupId.of("one");
    private final ManualLoop first = new ManualLoop();
    private final ManualLoop second = new ManualLoop();
    private final ManualLoop snapshots = new ManualLoop();
    private final List<Replicas> loops =
            List.of(
                    new Replicas(RecordingTransport.coreLoop()),
                    new Replicas(RecordingTransport.coreLoop()));
    private final LoopPlacement placement =
            new LoopPlacement(
                    loops,
                    new ApplyLoops(
                            name -> name.endsWith("0") ? first : second,
                            2,
                            new QueryLoops(name -> first, 2),
                            Clock.SYSTEM),
                    new SerialPool(1, number -> snapshots));

    @Test
    void groupsAreSpreadOverTheLoops() {
        assertThat(placement.assign(ONE).apply.scheduler().loop()).isSameAs(first);
        assertThat(placement.assign(GroupId.of("two")).apply.scheduler().loop()).isSameAs(second);
        assertThat(placement.assign(GroupId.of("three")).apply.scheduler().loop()).isSameAs(first);
        assertThat(placement.assign(ONE).replicas).isSameAs(loops.get(0));
        assertThat(placement.assign(GroupId.of("two")).replicas).isSameAs(loops.get(1));
    }

    @Test
    void groupKeepsItsLoopsWhileWorkIsQueued() {
        placement.assign(ONE);
        placement.release(ONE, new CompletableFuture<>());
        assertThat(placement.assign(ONE).apply.scheduler().loop())
                .as("its loop still has queued work")
                .isSameAs(first);
        first.runAll();
        snapshots.runAll();
        assertThat(placement.assign(ONE).apply.scheduler().loop())
                .as("it is open again")
                .isSameAs(first);
        placement.assign(ONE).snapshot.execute(() -> {});
        CompletableFuture<Void> idle = new CompletableFuture<>();
        for (int i = 0; i < 3; i++) {
            placement.release(ONE, idle);
        }
        first.runAll();
        assertThat(placement.assign(ONE).apply.scheduler().loop())
                .as("a snapshot waits")
                .isSameAs(first);
        assertThat(idle).isNotDone();
        placement.release(ONE, new CompletableFuture<>());
        first.runAll();
        snapshots.runAll();
        assertThat(idle).isCompleted();
        assertThat(placement.assign(ONE).apply.scheduler().loop())
                .as("the old placement is forgotten")
                .isSameAs(second);
    }
}
