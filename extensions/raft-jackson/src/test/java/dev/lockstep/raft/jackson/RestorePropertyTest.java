package dev.lockstep.raft.jackson;

import static dev.lockstep.raft.jackson.GeneratedLogic.apply;
import static dev.lockstep.raft.jackson.GeneratedLogic.describe;
import static dev.lockstep.raft.jackson.GeneratedLogic.initialState;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.runtime.hash.InParts;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows a rolling deploy of generated record types. A replica that never restores must answer and
 * hash like one that restores at random, from snapshots of either release. Repeat a failure with
 * {@code -Dlockstep.seed}.
 */
class RestorePropertyTest {
    private static final Long SEED = Long.getLong("lockstep.seed");
    private static final int SEEDS =
            SEED != null ? 1 : Boolean.getBoolean("lockstep.long") ? 300 : 20;
    private static final int COMMANDS = 80;

    @Test
    @Tag("slow")
    void restoredReplicaAnswersAndHashesLikeARunningOne(@TempDir Path directory) throws Exception {
        long first = SEED != null ? SEED : 1;
        try (URLClassLoader types = GeneratedTypes.compile(first, SEEDS, directory)) {
            for (long seed = first; seed < first + SEEDS; seed++) {
                try {
                    deploy(
                            types.loadClass("Old" + seed + "$State"),
                            types.loadClass("New" + seed + "$State"),
                            seed);
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("seed " + seed + " failed", e);
                }
            }
        }
    }

    private static void deploy(Class<?> oldType, Class<?> newType, long seed) {
        Random random = new Random(seed);
        Replica<Object> oldRunning = new Replica<>(initialState(oldType, seed));
        Replica<Object> oldRestored = new Replica<>(initialState(oldType, seed));
        Replica<Object> newRunning = new Replica<>(initialState(newType, seed));
        Replica<Object> newRestored = new Replica<>(initialState(newType, seed));
        for (int i = 0; i < COMMANDS; i++) {
            long command = random.nextLong();
            long hashBefore = oldRunning.stateHasher().capture().getAsLong();
            String answer = apply(oldRunning.state(), command, false);
            if (oldRunning.stateHasher().capture().getAsLong() != hashBefore) {
                assertThat(StatePartsTest.differing(parts(oldRunning), parts(newRunning)))
                        .as("parts that show a command which only the old release applied")
                        .isPositive();
            }
            assertThat(apply(oldRestored.state(), command, false)).isEqualTo(answer);
            assertThat(apply(newRunning.state(), command, false)).isEqualTo(answer);
            assertThat(apply(newRestored.state(), command, false)).isEqualTo(answer);
            if (random.nextInt(8) == 0) {
                assertAlike(oldRunning, oldRestored, false);
                assertAlike(newRunning, newRestored, true);
                assertAlike(oldRunning, newRunning, false);
                oldRestored.load((random.nextBoolean() ? newRestored : oldRunning).json());
                newRestored.load((random.nextBoolean() ? oldRestored : newRunning).json());
            }
        }
        newRestored.load(oldRestored.json());
        for (int i = 0; i < COMMANDS; i++) {
            long command = random.nextLong();
            assertThat(apply(newRestored.state(), command, true))
                    .isEqualTo(apply(newRunning.state(), command, true));
            if (i > COMMANDS / 2 && random.nextInt(8) == 0) {
                assertAlike(newRunning, newRestored, true);
                newRestored.load(newRestored.json());
            }
        }
        assertAlike(newRunning, newRestored, true);
    }

    private static Map<Long, Long> parts(Replica<Object> replica) {
        InParts capture = (InParts) replica.stateHasher().capture();
        Map<Long, Long> parts = capture.parts();
        assertThat(capture.getAsLong()).isEqualTo(replica.stateHasher().capture().getAsLong());
        return parts;
    }

    private static void assertAlike(Replica<Object> a, Replica<Object> b, boolean withAdded) {
        assertThat(describe(b.state(), withAdded)).isEqualTo(describe(a.state(), withAdded));
        boolean sameRelease = a.state().getClass() == b.state().getClass();
        assertThat(StatePartsTest.differing(parts(a), parts(b))).isZero();
        if (sameRelease) {
            assertThat(parts(b)).isEqualTo(parts(a));
            assertThat(b.json()).isEqualTo(a.json());
            assertThat(b.stateHasher().scheme()).isEqualTo(a.stateHasher().scheme());
        }
        if (a.stateHasher().scheme() == b.stateHasher().scheme()) {
            assertThat(b.stateHasher().capture().getAsLong())
                    .isEqualTo(a.stateHasher().capture().getAsLong());
        }
    }
}
