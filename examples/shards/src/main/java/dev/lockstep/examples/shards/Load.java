package dev.lockstep.examples.shards;

import dev.lockstep.raft.shards.ShardSession;
import dev.lockstep.raft.shards.TypedShards;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Visits every page once in each round. Every write must return the round's number, so a write that
 * is lost or applied twice shows in the next result for its page.
 */
final class Load {
    static final List<String> PAGES = IntStream.range(0, 200).mapToObj(i -> "/page/" + i).toList();

    private final TypedShards<String, String, Long> visits;
    private long rounds;

    Load(TypedShards<String, String, Long> visits) {
        this.visits = visits;
    }

    /** Writes at least one round, and returns the number of writes. Throws if one of them fails. */
    long writeUntil(BooleanSupplier done) {
        long before = rounds;
        try (ShardSession<String, Long> session = visits.openSession()) {
            do {
                expect(++rounds, page -> session.propose(page, page));
            } while (!done.getAsBoolean());
        }
        return (rounds - before) * PAGES.size();
    }

    /** Reads every page, and returns the number of writes. Throws if a count is wrong. */
    long verify() {
        expect(rounds, page -> visits.forKey(page).read(page));
        return rounds * PAGES.size();
    }

    private static void expect(long count, Function<String, CompletableFuture<Long>> call) {
        List<CompletableFuture<Long>> results = PAGES.stream().map(call).toList();
        for (int i = 0; i < PAGES.size(); i++) {
            long actual = results.get(i).join();
            if (actual != count) {
                throw new IllegalStateException(
                        PAGES.get(i) + " has " + actual + " visits instead of " + count);
            }
        }
    }
}
