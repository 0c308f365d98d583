package dev.lockstep.raft.runtime.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.GroupId;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.SuppliedClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class ApplyLoopsTest {
    private final List<ManualLoop> begun = new ArrayList<>();
    private final List<String> done = new ArrayList<>();
    private boolean fails;
    private long nowNanos;
    private Runnable whileALoopStarts = () -> {};
    private final ApplyLoops loops = begin(1);

    private ApplyLoops begin(int count) {
        return new ApplyLoops(
                name -> {
                    assertThat(name).isEqualTo("apply-" + begun.size());
                    if (fails) {
                        throw new IllegalStateException("no more threads");
                    }
                    whileALoopStarts.run();
                    begun.add(new ManualLoop());
                    return begun.get(begun.size() - 1);
                },
                count,
                new QueryLoops(name -> new ManualLoop(), count),
                new SuppliedClock(() -> nowNanos));
    }

    private final ApplyQueue slow = loops.queue(GroupId.of("slow"));
    private final ApplyQueue other = loops.queue(GroupId.of("other"));

    /** Runs the action during the slow group's turn, while the other group waits. */
    private void holdUp(Runnable then) {
        slow.execute(
                () -> {
                    other.execute(() -> done.add("other"));
                    loops.check();
                    loops.check();
                    then.run();
                    done.add("slow");
                });
        begun.get(0).runAll();
    }

    @Test
    void slowMachineKeepsItsLoopAndOthersMove() {
        holdUp(
                () -> {
                    assertThat(begun).hasSize(2);
                    begun.get(1).runAll();
                    assertThat(ApplyLoops.isStuck(slow)).isFalse();
                    for (int i = 0; i < 4; i++) {
                        loops.check();
                    }
                    assertThat(ApplyLoops.isStuck(slow)).isTrue();
                });
        assertThat(done).containsExactly("other", "slow");
        assertThat(ApplyLoops.isStuck(slow)).isFalse();

        slow.execute(() -> done.add("slow again"));
        other.execute(() -> done.add("other again"));
        begun.get(1).runAll();
        assertThat(done).endsWith("slow", "other again");
        begun.get(0).runAll();
        assertThat(done).endsWith("other again", "slow again");
    }

    @Test
    void slowMachineIsNamed() {
        try (LoggedLines lines = new LoggedLines(ApplyLoops.class)) {
            holdUp(() -> {});
            assertThat(lines.all()).hasSize(1);
            assertThat(lines.all().get(0).getFormattedMessage())
                    .contains("group slow")
                    .contains("apply-0");
        }
    }

    @Test
    void recoveredMachineReleasesItsDedicatedLoop() {
        holdUp(() -> {});
        begun.get(1).runAll();
        for (int i = 0; i < 50; i++) {
            loops.check();
        }
        slow.execute(() -> done.add("slow again"));
        begun.get(1).runAll();
        assertThat(done).endsWith("slow again");
        other.execute(
                () -> {
                    slow.execute(() -> done.add("not held up"));
                    loops.check();
                    loops.check();
                    begun.get(0).runAll();
                    assertThat(done).endsWith("not held up");
                });
        begun.get(1).runAll();
        assertThat(begun).hasSize(2);
    }

    @Test
    void queueWhoseTurnEndsWhileItIsIsolatedIsNotLeftBehindAStuckOne() {
        CompletableFuture<Void> slowStarted = new CompletableFuture<>();
        CompletableFuture<Void> slowMayEnd = new CompletableFuture<>();
        CompletableFuture<Void> otherStarted = new CompletableFuture<>();
        CompletableFuture<Void> otherMayEnd = new CompletableFuture<>();
        slow.execute(
                () -> {
                    slowStarted.complete(null);
                    slowMayEnd.join();
                    nowNanos += 15_000_000; // ends the turn
                });
        slow.execute(() -> done.add("slow"));
        other.execute(
                () -> {
                    otherStarted.complete(null);
                    otherMayEnd.join();
                });
        whileALoopStarts =
                () -> {
                    slowMayEnd.complete(null);
                    otherStarted.join(); // the slow queue is now due on the shared scheduler
                };
        CompletableFuture<Void> firstLoop =
                CompletableFuture.runAsync(begun.get(0)::runAll, task -> new Thread(task).start());
        slowStarted.join();
        loops.check();
        loops.check();
        try {
            loops.check();
            loops.check();
            begun.get(1).runAll();
            slow.execute(() -> done.add("slow again"));
            begun.get(1).runAll();

            assertThat(done).containsExactly("slow", "slow again");
            assertThat(begun).hasSize(2);
        } finally {
            otherMayEnd.complete(null);
            firstLoop.join();
        }
    }

    @Test
    void loopOfAMachineThatGetsStuckAsItRecoversIsNotReused() {
        holdUp(() -> {});
        begun.get(1).runAll();
        for (int i = 0; i < 39; i++) {
            loops.check();
        }
        ApplyQueue third = loops.queue(GroupId.of("third"));
        other.execute(
                () -> {
                    third.execute(() -> done.add("third"));
                    loops.check();
                    loops.check();
                });

        slow.execute(
                () -> {
                    loops.check();
                    begun.get(1).runAll();
                });
        begun.get(0).runAll();

        assertThat(begun).hasSize(3);
        begun.get(2).runAll();
        assertThat(done).endsWith("third");
    }

    /** There may be too many threads already. */
    @Test
    void failureToStartALoopChangesNothing() {
        fails = true;
        slow.execute(
                () -> {
                    other.execute(() -> done.add("other"));
                    loops.check();
                    loops.check();
                });
        begun.get(0).runAll();
        assertThat(done).containsExactly("other");
        loops.release(slow);
        fails = false;
        other.execute(() -> done.add("other again"));
        begun.get(0).runAll();
        assertThat(done).endsWith("other again");
    }

    /** The group applies nothing although its own state machine is healthy. */
    @Test
    void queueSharingALoopWithAStuckOneIsBlocked() {
        fails = true;
        slow.execute(
                () -> {
                    assertThat(ApplyLoops.isBlocked(other)).isFalse();
                    other.execute(() -> done.add("other"));
                    loops.check();
                    for (int i = 0; i < 4; i++) {
                        assertThat(ApplyLoops.isBlocked(other)).isFalse();
                        loops.check();
                    }
                    assertThat(ApplyLoops.isBlocked(other)).isTrue();
                    assertThat(ApplyLoops.isBlocked(slow)).isFalse();
                });
        begun.get(0).runAll();
        assertThat(ApplyLoops.isBlocked(other)).isFalse();
    }

    /** The warning must not repeat four times a second. */
    @Test
    void failureToStartALoopMarksBlockedGroupsAndWarnsPeriodically() {
        begun.clear();
        ApplyLoops two = begin(2);
        List<ApplyQueue> all =
                Stream.of("a", "b", "c", "d").map(name -> two.queue(GroupId.of(name))).toList();
        List<ApplyQueue> blocked = all.subList(2, 4);
        fails = true;
        try (LoggedLines lines = new LoggedLines(ApplyLoops.class)) {
            Runnable looks =
                    () -> {
                        blocked.forEach(each -> each.execute(() -> done.add("blocked")));
                        for (int i = 0; i < 6; i++) {
                            two.check();
                        }
                        assertThat(blocked).allMatch(ApplyLoops::isBlocked);
                        assertThat(lines.all()).hasSize(1);
                        assertThat(lines.all().get(0).getFormattedMessage()).contains("group a");
                        nowNanos += 30_000_000_000L;
                        two.check();
                        assertThat(lines.all()).hasSize(2);
                        done.add("seen");
                    };
            all.get(0).execute(begun.get(1)::runAll);
            all.get(1).execute(looks);
            begun.get(0).runAll();
        }
        assertThat(done).containsExactlyInAnyOrder("seen", "blocked", "blocked");
    }

    @Test
    void slowMachineThatBlocksNoGroupNeedsNoNewLoop() {
        slow.execute(
                () -> {
                    for (int i = 0; i < 10; i++) {
                        assertThat(ApplyLoops.isStuck(slow)).isEqualTo(i > 4);
                        loops.check();
                    }
                });
        begun.get(0).runAll();
        assertThat(begun).hasSize(1);
        assertThat(ApplyLoops.isStuck(slow)).isFalse();
    }

    /** The loop reports the exception. The group's next task and other groups continue. */
    @Test
    void taskExceptionBlocksNothing() {
        slow.execute(
                () -> {
                    throw new IllegalStateException("reported by the loop");
                });
        slow.execute(() -> done.add("slow"));
        other.execute(() -> done.add("other"));
        ManualLoop loop = begun.get(0);
        assertThatThrownBy(loop::runAll).hasMessage("reported by the loop");
        loop.runAll();
        assertThat(done).containsExactly("other", "slow");
    }

    /** No single task counts as slow, but sixteen in a row would delay the other groups. */
    @Test
    void slowTasksYieldToOtherGroupsEarlier() {
        for (int i = 0; i < 10; i++) {
            slow.execute(
                    () -> {
                        nowNanos += 15_000_000;
                        done.add("slow");
                    });
        }
        other.execute(() -> done.add("other"));
        begun.get(0).runAll();
        assertThat(done).startsWith("slow", "other").hasSize(11);
    }

    @Test
    void manyTasksOfOneGroupYieldToOtherGroups() {
        for (int i = 0; i < 100; i++) {
            slow.execute(() -> done.add("slow"));
        }
        other.execute(() -> done.add("other"));
        begun.get(0).runAll();
        assertThat(done).hasSize(101);
        assertThat(done.indexOf("other")).isLessThan(20);
    }
}
