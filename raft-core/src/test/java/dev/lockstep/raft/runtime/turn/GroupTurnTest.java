package dev.lockstep.raft.runtime.turn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.HostQuestion;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import dev.lockstep.raft.runtime.LoggedLines;
import dev.lockstep.raft.runtime.ManualLoop;
import dev.lockstep.raft.runtime.SuppliedClock;
import dev.lockstep.raft.runtime.logging.LogRateLimiter;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spi.Envelope;
import dev.lockstep.raft.spi.RaftMetrics;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class GroupTurnTest {
    private final ManualLoop loop = new ManualLoop();
    private final List<String> done = new ArrayList<>();
    private final CoreLoop coreLoop =
            RecordingTransport.coreLoop(Clock.SYSTEM, done, RaftMetrics.NONE);
    private final GroupTurn first = RecordingTransport.turn(coreLoop, "first");
    private final GroupTurn second = RecordingTransport.turn(coreLoop, "second");

    @BeforeEach
    void start() {
        coreLoop.start("core", loop, null);
        loop.runAll();
        done.clear();
    }

    @Test
    void queuedTasksShareOneTurnAndOneFlush() {
        first.post(() -> done.add("a"));
        second.post(() -> done.add("b"));
        first.post(() -> done.add("c"));
        coreLoop.post(() -> done.add("of no group"));
        loop.runAll();
        assertThat(done).containsExactly("of no group", "a", "c", "b", "flush");
    }

    @Test
    void deferredTaskRunsFirstInTheNextTurn() {
        postUnawaited(first, () -> done.add("not awaited"));
        postUnawaited(first, () -> done.add("nor this"));
        loop.runAll();
        assertThat(done).isEmpty();
        second.post(() -> done.add("of another group"));
        loop.runAll();
        assertThat(done).containsExactly("of another group", "flush");
        first.post(() -> done.add("awaited"));
        loop.runAll();
        assertThat(done.subList(2, 6))
                .containsExactly("not awaited", "nor this", "awaited", "flush");
    }

    @Test
    void failingTaskDoesNotAbortTheTurn() {
        first.post(
                () -> {
                    throw new IllegalStateException("for the test");
                });
        first.post(() -> done.add("the next"));
        second.post(() -> done.add("of another group"));
        loop.runAll();
        assertThat(done).containsExactly("the next", "of another group", "flush");
    }

    /** They may fail again and again. */
    @Test
    void taskFailureLogsAreRateLimited() {
        CoreLoop still =
                RecordingTransport.coreLoop(new SuppliedClock(() -> 0), done, RaftMetrics.NONE);
        still.start("core", loop, null);
        GroupTurn failing = RecordingTransport.turn(still, "failing");
        try (LoggedLines lines = new LoggedLines(GroupTurn.class)) {
            for (int i = 0; i < 3 * LogRateLimiter.MAX_PER_SECOND; i++) {
                failing.post(
                        () -> {
                            throw new IllegalStateException("for the test");
                        });
            }
            failing.post(() -> done.add("the last"));
            loop.runAll();
            assertThat(done).contains("the last");
            assertThat(lines.all()).hasSize(LogRateLimiter.MAX_PER_SECOND);
            assertThat(lines.all().get(0).getFormattedMessage()).contains("group failing");
            assertThat(lines.all().get(0).getThrowableProxy().getMessage())
                    .isEqualTo("for the test");
        }
    }

    @Test
    void mailboxWaitIsMeasuredFromScheduling() {
        AtomicLong now = new AtomicLong(100);
        List<Long> waits = new ArrayList<>();
        Clock clock =
                new Clock() {
                    @Override
                    public long nanoTime() {
                        return now.get();
                    }

                    @Override
                    public long wallMillis() {
                        return 0;
                    }
                };
        RaftMetrics metrics =
                new RaftMetrics() {
                    @Override
                    public void mailboxWaited(long nanos) {
                        waits.add(nanos);
                    }
                };
        CoreLoop measured = RecordingTransport.coreLoop(clock, done, metrics);
        measured.start("core", loop, null);
        loop.runAll();
        waits.clear();
        measured.received(
                new Envelope(
                        0,
                        new ReplicaId(NodeId.of("n2"), new UUID(2, 2)),
                        new HostQuestion(List.of())));
        now.set(130);
        measured.post(() -> {});
        now.set(137);
        loop.runAll();
        assertThat(waits).containsExactly(7L);
    }

    private static void postUnawaited(GroupTurn turn, Runnable work) {
        turn.submit(
                new GroupTurn.Task(turn) {
                    @Override
                    protected boolean isAwaited() {
                        return false;
                    }

                    @Override
                    public void perform() {
                        work.run();
                    }
                });
    }
}
