package com.example.inventory;

import static com.example.inventory.CoordinationHost.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.node.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the samples of the counter guide with workers that die or are repeated, and in outages. */
@Tag("slow")
class CounterRecipesTest {
    private static final Duration BRIEFLY = Duration.ofMillis(50);

    @AutoClose private final CoordinationHost host = new CoordinationHost();

    @Test
    void failedRunDoesNotOpenTheNextRunsLatch() throws InterruptedException {
        Coordination coordination = host.member();

        assertThat(SharedData.awaitImport(coordination, 3, finishing(2), BRIEFLY)).isFalse();
        assertThat(SharedData.awaitImport(coordination, 3, finishing(1), BRIEFLY)).isFalse();
        assertThat(SharedData.awaitImport(coordination, 3, finishing(3), CoordinationHost.TIMEOUT))
                .isTrue();

        List<Integer> leftovers = new ArrayList<>();
        SharedData.deleteImports(coordination, (name, count) -> leftovers.add(count));
        assertThat(leftovers).containsExactlyInAnyOrder(1, 2);
        assertThat(coordination.inspector().latches("import/", "", 10).join().items()).isEmpty();
    }

    @Test
    void latchKeepsItsCountAndItsWaiterThroughARestart() throws Exception {
        Coordination client = host.client();
        CompletableFuture<String> run = new CompletableFuture<>();
        FutureTask<Boolean> finished =
                new FutureTask<>(
                        () ->
                                SharedData.awaitImport(
                                        client, 2, run::complete, CoordinationHost.TIMEOUT));
        new Thread(finished).start();
        finishing(1).accept(run.join());

        host.restart();

        assertThat(host.member().countDownLatch(run.join()).getCount()).isEqualTo(1);
        assertThat(finished).isNotDone();
        finishing(1).accept(run.join());
        assertThat(finished.get()).isTrue();
    }

    @Test
    void repeatedWorkerCountsOnce() {
        Coordination coordination = host.member();
        SharedData.reportDone(coordination, "import/10", "b"); // another run
        SharedData.reportDone(coordination, "import/1", "a");
        SharedData.reportDone(host.client(), "import/1", "a");
        CompletableFuture<Void> finished = new CompletableFuture<>();

        try (Subscription progress =
                SharedData.whenAllDone(coordination, "import/1", 2, finished)) {
            eventually("the first report is checked", () -> progress.index() > 0);
            assertThat(finished).isNotDone();

            SharedData.reportDone(coordination, "import/1", "b");
            assertThat(finished).succeedsWithin(CoordinationHost.TIMEOUT);
        }
    }

    @Test
    void retriesDuringARestartNeitherRepeatNorSkipAnInvoice() throws Exception {
        Coordination client = host.client();
        List<Long> invoices = new CopyOnWriteArrayList<>();
        AtomicBoolean restarted = new AtomicBoolean();
        FutureTask<Boolean> billing =
                new FutureTask<>(
                        () -> {
                            while (!restarted.get()) {
                                invoices.add(SharedData.nextInvoice(client));
                            }
                            return invoices.add(SharedData.nextInvoice(client));
                        });
        new Thread(billing).start();
        eventually("billing has started", () -> !invoices.isEmpty());

        host.restart();
        restarted.set(true);

        billing.get();
        assertThat(invoices).isEqualTo(LongStream.rangeClosed(1, invoices.size()).boxed().toList());
    }

    private Consumer<String> finishing(int workers) {
        return run -> {
            for (int worker = 0; worker < workers; worker++) {
                host.member().countDownLatch(run).countDown();
            }
        };
    }
}
