package dev.lockstep.examples.kv.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.examples.kv.store.BatchResult;
import dev.lockstep.examples.kv.store.KvStore;
import dev.lockstep.examples.kv.store.MemoryLimit;
import dev.lockstep.examples.kv.store.Operation;
import dev.lockstep.examples.kv.store.Read;
import dev.lockstep.examples.kv.store.Request;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class VersionGateTest {
    private static final Operation OLD = new Read.CountAll();
    private static final Operation NEW = new MemoryLimit.Change(false, 0);

    private final KvStore store = new KvStore();
    private final DirectGroup group = new DirectGroup(store, new ManualClock());
    private final ArrayDeque<Runnable> rechecks = new ArrayDeque<>();

    private CompletableFuture<List<ByteBuffer>> propose(List<Operation> operations) {
        return group.propose(new Request.Batch(operations).toPayload())
                .thenApply(BatchResult::read);
    }

    /** Returns the first word of each reply. */
    private CompletableFuture<List<String>> run(Operation... operations) {
        return new VersionGate(group, store, rechecks::add)
                .run(List.of(operations), this::propose)
                .thenApply(
                        replies ->
                                replies.stream()
                                        .map(
                                                reply ->
                                                        UTF_8.decode(reply)
                                                                .toString()
                                                                .split("\\s", 2)[0])
                                        .toList());
    }

    @Test
    void mixedClusterRunsOnlyTheOldOperationsOfAPipeline() {
        group.lowestApplicationVersion(0);
        var replies = run(NEW, OLD, NEW, OLD);
        rechecks.remove().run();

        assertThat(replies).isCompletedWithValue(List.of("-TRYAGAIN", ":0", "-TRYAGAIN", ":0"));
        assertThat(store.version()).isEqualTo(1);
    }

    @Test
    void newClusterAcceptsItsFirstRequestAndKeepsTheVersion() {
        assertThat(run(NEW)).isCompletedWithValue(List.of("+OK"));
        group.lowestApplicationVersion(0);
        assertThat(run(NEW)).isCompletedWithValue(List.of("+OK"));
    }

    @Test
    void laggingReplicaCatchesUpBeforeItDecides() {
        group.lowestApplicationVersion(0);
        group.hold();
        var enabling = propose(List.of(NEW));
        var replies = run(NEW);
        assertThat(enabling).isNotDone();
        group.release();

        assertThat(replies).isCompletedWithValue(List.of("+OK"));
    }

    @Test
    void peerThatConnectsDuringTheGracePeriodCounts() {
        group.lowestApplicationVersion(0);
        var replies = run(NEW);
        group.lowestApplicationVersion(2);
        rechecks.remove().run();

        assertThat(replies).isCompletedWithValue(List.of("+OK"));
    }
}
