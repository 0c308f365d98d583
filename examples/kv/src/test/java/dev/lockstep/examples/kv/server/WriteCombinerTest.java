package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.examples.kv.server.WriteCombiner.Result;
import dev.lockstep.examples.kv.store.Key;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Reply;
import dev.lockstep.examples.kv.store.Write;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class WriteCombinerTest {
    private static final Key KEY = Key.of("k");
    private static final Operation INCREMENT = new Write.Add(KEY, 1);

    private final DirectGroup group = new DirectGroup(new KvStore(), new ManualClock());
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final WriteCombiner combiner = new WriteCombiner(group, channel.eventLoop());

    private CompletableFuture<Result> propose(Operation... operations) {
        return combiner.propose(List.of(operations));
    }

    private Result outcome(CompletableFuture<Result> future) {
        channel.runPendingTasks();
        assertThat(future).isDone();
        return future.join();
    }

    private void assertReplies(CompletableFuture<Result> future, long... numbers) {
        assertThat(outcome(future).replies())
                .isEqualTo(LongStream.of(numbers).mapToObj(n -> Reply.of(n).encode()).toList());
    }

    @Test
    void clientsShareAnEntryAndGetTheirOwnReplies() {
        var first = propose(INCREMENT);
        var second = propose(INCREMENT, INCREMENT);
        var third = propose(new Write.Add(KEY, 10));
        assertReplies(first, 1);
        assertReplies(second, 2, 3);
        assertReplies(third, 13);
        assertThat(group.log()).hasSize(1);
        assertThat(outcome(third).index())
                .isEqualTo(outcome(first).index())
                .isLessThan(outcome(propose(INCREMENT)).index());
    }

    @Test
    void failureReachesEveryClientOfTheEntry() {
        OutcomeUnknown failure = new OutcomeUnknown("the leader was lost");
        group.failNext(failure);
        for (var future : List.of(propose(INCREMENT), propose(INCREMENT))) {
            assertThatThrownBy(() -> outcome(future)).hasCause(failure);
        }
        assertReplies(propose(INCREMENT), 1);
    }

    @Test
    void batchThatReturnsValuesHasItsOwnEntry() {
        var shared = propose(INCREMENT);
        assertThat(outcome(propose(INCREMENT, new Read.Find(KEY))).replies()).hasSize(2);
        assertReplies(shared, 2);
        assertThat(group.log()).hasSize(2);
    }

    @Test
    void fullEntryIsFollowedByAnother() {
        Payload suffix = Payload.wrap(new byte[WriteCombiner.MAX_ENTRY_BYTES / 10]);
        List<CompletableFuture<Result>> futures = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            futures.add(propose(new Write.Append(KEY, suffix)));
        }
        for (int i = 0; i < 12; i++) {
            assertReplies(futures.get(i), (i + 1L) * suffix.size());
        }
        assertThat(group.log()).hasSize(2);
    }

    @Test
    void operationsThatDidNotRunGetNoReplies() {
        Result three = new Result(1, Collections.nCopies(3, Reply.ok().encode()));
        assertThat(three.slice(2, 4).replies()).hasSize(1);
        assertThat(three.slice(4, 5).replies()).isEmpty();
    }
}
