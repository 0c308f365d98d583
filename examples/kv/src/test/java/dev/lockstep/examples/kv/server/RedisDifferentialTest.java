package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares this server with Redis 7.0 on random command sequences from two connections. {@code
 * -Dlockstep.seed} sets the first seed and {@code -Dredis.sequences} the number of seeds.
 *
 * <p>The connections interleave pipelines, transactions and invalid arguments, and a third compares
 * the data. Replies must be equal, except for the order of keys, the choice of {@code RANDOMKEY},
 * and times that depend on the clock.
 *
 * <p>The sequences leave out size limits, {@code OBJECT ENCODING}, {@code REFCOUNT} and {@code
 * IDLETIME}, and two quirks of Redis: {@code **} does not match the empty key, and {@code RESTORE}
 * drops a key whose TTL overflows.
 */
@Tag("slow")
class RedisDifferentialTest {
    private static final int STEPS = 60;

    private final List<String> transcript = new ArrayList<>();

    @Test
    void repliesAndDataMatchRedis(@TempDir Path directory) throws Exception {
        long first = Long.getLong("lockstep.seed", 1);
        long end = first + Long.getLong("redis.sequences", 60);
        try (RedisProcess redis = RedisProcess.start(directory);
                TestServer server = new TestServer()) {
            for (long seed = first; seed < end; seed++) {
                transcript.clear();
                try {
                    runSequence(new SplittableRandom(seed), redis, server);
                } catch (AssertionError | IOException | RuntimeException e) {
                    throw new AssertionError(describe(seed, e), e);
                }
            }
        }
    }

    private String describe(long seed, Throwable failure) {
        return """
                %s
                Repeat with -Dlockstep.seed=%d. Commands and Redis's replies ('|' continues a pipeline):
                %s"""
                .formatted(failure.getMessage(), seed, String.join("\n", transcript));
    }

    private void runSequence(SplittableRandom random, RedisProcess redis, TestServer server)
            throws IOException {
        server.clock.advance(Math.max(0, System.currentTimeMillis() - server.clock.wallMillis()));
        RandomCommands commands = new RandomCommands(random);
        List<Deque<List<String>>> plans = List.of(new ArrayDeque<>(), new ArrayDeque<>());
        try (var first = new MirroredConnection("1", redis, server, transcript);
                var second = new MirroredConnection("2", redis, server, transcript);
                var observer = new MirroredConnection("observer", redis, server, transcript)) {
            observer.call("FLUSHALL");
            for (int step = 0; step < STEPS; step++) {
                int client = random.nextInt(2);
                (client == 0 ? first : second)
                        .pipeline(nextPipeline(plans.get(client), commands, random));
                if (random.nextInt(30) == 0) {
                    expire(commands.expand("{key}").get(0), observer, redis, server);
                }
                if (random.nextInt(4) == 0) {
                    compareData(observer);
                }
            }
            compareData(observer);
        }
    }

    private static List<List<String>> nextPipeline(
            Deque<List<String>> plan, RandomCommands commands, SplittableRandom random) {
        List<List<String>> pipeline = new ArrayList<>();
        do {
            if (plan.isEmpty() && random.nextInt(6) == 0) {
                plan.add(commands.expand("WATCH {key}|WATCH a b ab {key}|UNWATCH"));
                plan.add(commands.next());
                plan.add(List.of("MULTI"));
                for (int left = random.nextInt(5); left > 0; left--) {
                    plan.add(commands.next());
                }
                plan.add(List.of(random.nextInt(10) == 0 ? "DISCARD" : "EXEC"));
            }
            List<String> words = plan.isEmpty() ? commands.next() : plan.remove();
            pipeline.add(words);
            // Redis counts a key that was set with a past expiry until something looks it up.
            if (words.stream().anyMatch(word -> word.matches("(?i)[EP]XAT"))) {
                pipeline.add(List.of("EXISTS", words.get(1)));
            }
        } while (random.nextInt(3) > 0);
        return pipeline;
    }

    private void expire(
            String key, MirroredConnection observer, RedisProcess redis, TestServer server)
            throws IOException {
        observer.call("PEXPIRE", key, "1");
        transcript.add("(the key expires)");
        server.clock.advance(2);
        try (RespClient client = redis.connect()) {
            while (client.call("EXISTS", key).equals(new Reply.Int(1))) {
                Thread.onSpinWait();
            }
        }
    }

    private static void compareData(MirroredConnection observer) throws IOException {
        List<List<String>> reads = new ArrayList<>();
        for (String key : RandomCommands.KEYS) {
            reads.add(List.of("GET", key));
            reads.add(List.of("PEXPIRETIME", key));
        }
        observer.pipeline(reads);
    }
}
