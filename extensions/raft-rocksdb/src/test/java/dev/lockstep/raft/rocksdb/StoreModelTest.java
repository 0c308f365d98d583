package dev.lockstep.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.PreparedQuery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Replicas with different settings and batches match a sorted map through crashes and restores. */
@Timeout(120)
class StoreModelTest {
    @TempDir Path root;

    private record Query(PreparedQuery<Payload> prepared, String expected) {
        CompletableFuture<Void> start() {
            return CompletableFuture.runAsync(
                    () -> {
                        try {
                            assertThat(prepared.run().asString()).isEqualTo(expected);
                        } catch (Exception e) {
                            throw new CompletionException(e);
                        } finally {
                            prepared.close();
                        }
                    });
        }
    }

    static LongStream seeds() {
        long count = Boolean.getBoolean("lockstep.ci") ? 2 : 1;
        return LongStream.rangeClosed(1, Boolean.getBoolean("lockstep.long") ? 100 : count);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void replicasMatchTheModel(long seed) throws Exception {
        RocksSettings defaults = RocksSettings.defaults();
        RocksMemory cached = RocksMemory.ofBytes(8 << 20).withRowCache(1 << 20);
        try (var first = replica("a", defaults, seed);
                var second = replica("b", defaults.withMemory(cached), seed);
                var third = replica("c", defaults.withoutRowHash(), seed)) {
            List<ModelReplica> all = List.of(first, second, third);
            Random random = new Random(seed);
            for (int episode = 0; episode < 30; episode++) {
                ModelReplica replica = all.get(episode % 3);
                runCommands(replica, random);
                if (random.nextInt(4) == 0) {
                    replica.crash();
                }
                Query outliving = prepare(replica);
                if (random.nextInt(5) == 0) {
                    replica.installFrom(all.get((episode + 1 + random.nextInt(2)) % 3));
                }
                outliving.start().join();
                if (random.nextInt(4) == 0) {
                    replica.crash();
                }
            }
        }
    }

    private static void runCommands(ModelReplica replica, Random random) throws IOException {
        Deque<Query> prepared = new ArrayDeque<>();
        List<CompletableFuture<Void>> running = new ArrayList<>();
        int commandsPerBatch = 1 + random.nextInt(8);
        boolean isQueried = random.nextBoolean(); // a concurrent query writes the held commits
        for (int command = 0; command < 60; command++) {
            replica.applyNext();
            replica.checkHash();
            if (random.nextInt(commandsPerBatch) == 0) {
                replica.commit();
            }
            if (random.nextInt(80) == 0) {
                replica.sync();
            }
            if (isQueried && random.nextInt(6) == 0) {
                prepared.add(prepare(replica));
            } else if (random.nextInt(5) == 0 && !prepared.isEmpty()) {
                running.add(prepared.remove().start());
            }
        }
        prepared.forEach(query -> running.add(query.start()));
        running.forEach(CompletableFuture::join);
    }

    private static Query prepare(ModelReplica replica) {
        return new Query(replica.machine.prepareQuery(Payload.EMPTY), replica.expectedContents());
    }

    private ModelReplica replica(String name, RocksSettings settings, long seed)
            throws IOException {
        return new ModelReplica(new ScriptedMachine(root.resolve(name), settings), seed);
    }
}
