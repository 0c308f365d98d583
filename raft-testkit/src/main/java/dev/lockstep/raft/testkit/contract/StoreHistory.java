package dev.lockstep.raft.testkit.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.testkit.contract.OpenStore.Contents;
import dev.lockstep.raft.testkit.contract.OpenStore.View;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Batches of commands, with their outcomes on a store that commits each command and never restarts.
 */
record StoreHistory(Contents empty, List<Batch> batches) {
    private static final int BATCHES = 3;
    private static final int BATCH_COMMANDS = 12;

    /**
     * A batch, with the response and view after each command, and the contents after its commit.
     */
    record Batch(
            List<Command> commands, List<Payload> responses, List<View> views, Contents contents) {}

    static StoreHistory of(DurableStateMachineContract contract, Path directory, long seed)
            throws Exception {
        RandomGenerator random = new SplittableRandom(seed);
        try (OpenStore store = new OpenStore(contract, directory)) {
            Contents empty = store.contents();
            assertEquals(Map.of(), empty.notes(), "a store in a new directory must have no notes");
            Set<List<Payload>> seen = new HashSet<>(Set.of(empty.view().answers()));
            List<Batch> batches = new ArrayList<>();
            long index = 0;
            while (batches.size() < BATCHES) {
                List<Command> commands = new ArrayList<>();
                List<Payload> responses = new ArrayList<>();
                List<View> views = new ArrayList<>();
                while (commands.size() < BATCH_COMMANDS) {
                    index++;
                    Command command =
                            new Command(
                                    new LogPosition(1, index),
                                    index * 1000,
                                    contract.command(random));
                    commands.add(command);
                    responses.add(store.apply(command));
                    store.commit(notesAt(index), () -> {});
                    views.add(store.view());
                }
                assertTrue(
                        seen.add(store.view().answers()),
                        "queries() cannot tell the state after "
                                + index
                                + " commands from an earlier one, so lost data would go"
                                + " unnoticed. Query everything that command() changes");
                batches.add(new Batch(commands, responses, views, store.contents()));
            }
            return new StoreHistory(empty, batches);
        }
    }

    /** Each commit replaces a note, adds one, removes one and leaves one alone. */
    private static Map<Long, Payload> notesAt(long index) {
        byte[] binary = new byte[300];
        new SplittableRandom(index).nextBytes(binary);
        return new TreeMap<>(
                Map.of(
                        0L,
                        Payload.of(index),
                        index,
                        Payload.wrap(binary),
                        Long.MAX_VALUE,
                        Payload.of(-1)));
    }

    Batch batch(int number) {
        return batches.get(number);
    }
}
