package dev.lockstep.raft.node;

import static dev.lockstep.raft.node.ThreeHosts.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.Note;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The session results that a durable state machine loads at a restart fit the memory budget. */
@Timeout(120)
class DurableSessionResultsTest {
    private static final int BUDGET_BYTES = 4 << 20;
    private static final int RESULT_BYTES = 32 << 10;

    private static final class Store extends SumMachine implements DurableStateMachine {
        private final Map<Long, Note> stored = new ConcurrentSkipListMap<>();

        @Override
        public List<Note> open() {
            return List.copyOf(stored.values());
        }

        @Override
        public boolean hasExistingData() {
            return false;
        }

        @Override
        public Payload apply(Command command) {
            super.apply(command);
            return Payload.wrap(new byte[RESULT_BYTES]);
        }

        @Override
        public void commit(List<Note> notes) {
            notes.forEach(
                    note ->
                            stored.compute(
                                    note.key(), (k, v) -> note.value() == null ? null : note));
        }

        @Override
        public void sync() {}

        @Override
        public void clear() {
            stored.clear();
        }

        long noteBytes() {
            return stored.values().stream().mapToLong(note -> note.value().size()).sum();
        }
    }

    @Test
    @Tag("slow")
    void largeResultsOfSmallCommandsAreDeletedEarlyAndTheStoreReopens() throws Exception {
        Store store = new Store();
        try (ThreeHosts cluster =
                new ThreeHosts(RaftOptions.defaults()).memoryBytes(BUDGET_BYTES)) {
            RaftSession session = get(cluster.startAlone("n1").open("sum", store).openSession());
            for (int i = 0; i < 2 * BUDGET_BYTES / RESULT_BYTES; i++) {
                get(session.propose(Payload.of(1)));
            }
            // Snapshots are written in the background, and a later commit deletes the notes.
            await().pollInterval(Duration.ofMillis(20))
                    .atMost(Duration.ofSeconds(30))
                    .until(
                            () -> {
                                get(session.propose(Payload.of(1)));
                                return store.noteBytes() < BUDGET_BYTES / 3;
                            });
            long commands = store.applied.get();

            cluster.stop("n1");
            RaftGroup reopened = cluster.startAlone("n1").open("sum", store);
            assertThat(get(reopened.read(Payload.EMPTY)).asLong()).isEqualTo(commands);
        }
    }
}
