package dev.lockstep.examples.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The expected checksums are those of removing keys one by one, as older replicas of a group do.
 */
class MassRemovalTest {
    private static final int KEYS = 10_000;

    private final Fixture kv = new Fixture();

    @Test
    void repliesEventsAndSnapshotsMatchThePreviousRelease() throws IOException {
        assertThat(new MassRemovalHistory(1, 5000).run(16)).isEqualTo(1840925189L);
    }

    @Test
    @Tag("slow")
    void overflowingTheRemovalLogMatchesThePreviousRelease() throws IOException {
        assertThat(new MassRemovalHistory(2, 80_000).run(4)).isEqualTo(2731232601L);
    }

    @Test
    void expiredKeysVanishAtOnceAndAreFreedInBoundedSteps() {
        fill();
        assertThat(
                        kv.at(
                                200,
                                new Read.CountAll(),
                                new KeyRead.RandomKey(1),
                                Fixture.get("k1"),
                                new Read.KeysMatching(Payload.of("*"))))
                .containsExactly(":0|", "$-1|", "$-1|", "*0|");
        assertThat(kv.store.memory().usedBytes()).isZero();
        int left = KEYS - KvStore.RECLAIM_KEYS_PER_BATCH;
        assertThat(kv.store.unreclaimedKeys()).isEqualTo(left);
        kv.tickAt(200);
        assertThat(kv.store.unreclaimedKeys()).isEqualTo(left - KvStore.RECLAIM_KEYS_PER_TICK);
    }

    @Test
    void writeFreesAsMuchExpiredMemoryAsItTakes() {
        fill();
        long bytesPerKey = kv.store.memory().usedBytes() / KEYS;
        kv.at(200, Fixture.set("large", "v".repeat(1_000_000)));
        assertThat((KEYS - kv.store.unreclaimedKeys()) * bytesPerKey)
                .isBetween(1_000_000L, 1_200_000L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void transactionFreesAsMuchExpiredMemoryAsItKeepsForRollback(boolean flushes) {
        Keyspace space = new Keyspace();
        for (int i = 0; i < KEYS; i++) {
            space.put(Key.of("k" + i), new StoredValue(Payload.EMPTY, 100));
        }
        long bytesPerKey = space.usedBytes() / KEYS;
        Key key = Key.of("large");
        Payload original = Payload.of("a".repeat(1_000_000));
        space.put(key, new StoredValue(original, StoredValue.NEVER));
        space.advanceTo(200);

        space.begin();
        if (flushes) {
            space.clear();
        }
        space.put(key, new StoredValue(Payload.of("b".repeat(1_000_000)), StoredValue.NEVER));
        space.rollBack();

        assertThat((KEYS - space.unreclaimedKeys()) * bytesPerKey)
                .isBetween(1_000_000L, 1_200_000L);
        assertThat(space.size()).isOne();
        assertThat(space.find(key).value()).isEqualTo(original);
    }

    @Test
    void flushDropsTheTableButCountsEveryRemoval() {
        Keyspace space = new Keyspace();
        space.enableRevisions();
        int keys = RemovalLog.CAPACITY + 1000;
        for (int i = 0; i < keys; i++) {
            space.put(Key.of("k" + i), new StoredValue(Payload.EMPTY, StoredValue.NEVER));
        }
        long revision = space.revision();
        // An iterator stays on the old table, which a flush must drop and not empty.
        var oldEntries = space.from(Key.firstAt(0)).iterator();
        space.clear();
        assertThat(oldEntries.hasNext()).isTrue();
        assertThat(space.size()).isZero();
        assertThat(space.revision()).isEqualTo(revision + keys);
    }

    private void fill() {
        for (int i = 0; i < KEYS; i++) {
            kv.at(1, Fixture.set("k" + i, "v", 100));
        }
    }
}
