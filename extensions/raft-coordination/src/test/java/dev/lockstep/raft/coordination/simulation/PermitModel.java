package dev.lockstep.raft.coordination.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * The safety rules of a lock, an election or a semaphore, judged in true time by what the clients
 * believe. Paused clients are asked too: they would act on their answer if they resumed now.
 */
final class PermitModel {
    private final int capacity;
    private final Set<Long> tokens = new HashSet<>();
    private final List<Hold> holds = new ArrayList<>();
    private final List<Hold> ended = new ArrayList<>();
    private long highestToken;

    private record Hold(long token, int count, BooleanSupplier believed) {}

    PermitModel(int capacity) {
        this.capacity = capacity;
    }

    long highestToken() {
        return highestToken;
    }

    int grants() {
        return tokens.size();
    }

    /** Takes a grant whose request began when {@link #highestToken} returned {@code floor}. */
    void granted(long floor, long token, int count, BooleanSupplier believed) {
        assertThat(tokens.add(token)).as("token %d is new", token).isTrue();
        assertThat(token).as("tokens rise").isGreaterThan(floor);
        highestToken = Math.max(highestToken, token);
        holds.add(new Hold(token, count, believed));
        holds.removeIf(hold -> !hold.believed().getAsBoolean() && ended.add(hold));
        assertThat(holds.stream().mapToInt(Hold::count).sum())
                .as("permits held by %s", holds)
                .isLessThanOrEqualTo(capacity);
        if (capacity == 1) {
            holds.forEach(hold -> checkSoleHolder(hold.token()));
        }
        assertThat(ended)
                .as("a lost permit stays lost")
                .noneMatch(hold -> hold.believed().getAsBoolean());
    }

    void checkSoleHolder(long token) {
        assertThat(token).as("a holder has no successor").isEqualTo(highestToken);
    }
}
