package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class Resp3Test {
    /** Pipelines that follow HELLO 3, each with the replies of Redis 7.0. */
    private static final String EXAMPLES =
            """
            GET x;SET a 1 GET;MGET x a x;CLIENT GETNAME;OBJECT REFCOUNT x
              _|_|*3|_|$1|1|_|_|_|
            MULTI;GET x;MGET x;CLIENT GETNAME;LCS x x IDX;EXEC
              +OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|_|*1|_|_|%2|$7|matches|*0|$3|len|:0|
            WATCH a;SET a 2;MULTI;EXEC;HELLO 2;WATCH a;SET a 3;MULTI;EXEC
              +OK|+OK|+OK|_|(hello 2)+OK|+OK|+OK|*-1|
            CONFIG GET databases;CONFIG GET x;COMMAND DOCS x;INFO x
              %1|$9|databases|$1|1|%0|%0|=4|txt:|
            COMMAND INFO x TIME
              *2|_|*10|$4|time|:1|~3|+loading|+stale|+fast|:0|:0|:0|~1|+@fast|~1|$23|nondeterministic_output|~0|~0|
            COMMAND INFO del
              *1|*10|$3|del|:-2|~1|+write|:1|:-1|:1|~3|+@keyspace|+@write|+@slow|\
            ~2|$26|request_policy:multi_shard|$23|response_policy:agg_sum|\
            ~1|%3|$5|flags|~2|+RM|+delete|$12|begin_search|%2|$4|type|$5|index|$4|spec|%1|$5|index|:1|\
            $9|find_keys|%2|$4|type|$5|range|$4|spec|%3|$7|lastkey|:-1|$7|keystep|:1|$5|limit|:0|~0|
            GET x;HELLO;GET x;hello 2;GET x;HELLO 3;GET x;reset;GET x
              _|(hello 3)_|(hello 2)$-1|(hello 3)_|+RESET|$-1|
            HELLO 4;HELLO 2 BAD;GET x
              -NOPROTO unsupported protocol version|-ERR Syntax error in HELLO option 'BAD'|_|
            MULTI;GET x;HELLO 2;GET x;CLIENT GETNAME;EXEC;GET x
              +OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|_|(hello 2)$-1|$-1|$-1|
            MULTI;HELLO 2;DISCARD;MULTI;GET x;EXEC;HELLO 2
              +OK|+QUEUED|+OK|+OK|+QUEUED|*1|_|(hello 2)
            GET x;UNSUBSCRIBE;GET x
              _|>3|$11|unsubscribe|_|:0|_|
            """;

    /** The replies to these depend on the clock or on the order of the keys. */
    private static final String UNREPEATABLE =
            "(?i)P?TTL|P?EXPIRETIME|TIME|KEYS|SCAN|RANDOMKEY|DBSIZE";

    private final TestServer server = new TestServer();

    Resp3Test() throws IOException {}

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void repliesHaveResp3Types() throws IOException {
        assertExamples(server.port());
        assertThat(run(server.port(), "COMMAND")).contains("*10|$3|get|:2|~2|+readonly|+fast|");
    }

    @Test
    void valuesThatLookLikeNullsAreUnchanged() throws IOException {
        assertThat(run(server.port(), "SET a \r\n$-1\r\n*-1;MGET a x a"))
                .isEqualTo("+OK|*3|$10||$-1|*-1|_|$10||$-1|*-1|");
    }

    @Test
    void logEntriesDoNotDependOnTheProtocol() throws IOException {
        String script = "MULTI;SET a 1 GET;MGET a x;LCS a a IDX;EXEC";
        RawPipeline.run(server.port(), script);
        run(server.port(), script);
        assertThat(server.group.log()).hasSize(2);
        assertThat(server.group.log().get(1).payload())
                .isEqualTo(server.group.log().get(0).payload());
    }

    @Test
    void scriptingIsRefusedWithAnErrorThatClientsDoNotRetry() throws IOException {
        String error = "-ERR scripting is not supported by this server; use a transaction or CAS|";
        for (String name :
                "EVAL EVAL_RO evalsha EVALSHA_RO SCRIPT FCALL FCALL_RO FUNCTION".split(" ", -1)) {
            assertThat(RawPipeline.run(server.port(), name + " x 0")).isEqualTo(error);
        }
        assertThat(run(server.port(), "MULTI;SET a 1;EVAL x 0;EXEC;GET a"))
                .endsWith(
                        error + "-EXECABORT Transaction discarded because of previous errors.|_|");
    }

    @Test
    @Tag("slow")
    void repliesMatchRedisByteForByte(@TempDir Path directory) throws Exception {
        try (RedisProcess redis = RedisProcess.start(directory)) {
            assertExamples(redis.port());
            server.clock.advance(
                    Math.max(0, System.currentTimeMillis() - server.clock.wallMillis()));
            for (int seed = 1; seed <= 60; seed++) {
                List<List<String>> pipeline = randomPipeline(new SplittableRandom(seed));
                assertThat(shortenHello(RawPipeline.run(server.port(), pipeline)))
                        .as("seed %d: %s", seed, pipeline)
                        .isEqualTo(shortenHello(RawPipeline.run(redis.port(), pipeline)));
            }
        }
    }

    private static List<List<String>> randomPipeline(SplittableRandom random) {
        RandomCommands commands = new RandomCommands(random);
        List<List<String>> pipeline =
                new ArrayList<>(List.of(List.of("HELLO", "3"), List.of("FLUSHALL")));
        while (pipeline.size() < 200) {
            List<String> words =
                    random.nextInt(8) == 0
                            ? commands.expand(
                                    "HELLO 3|HELLO 3|HELLO 3|HELLO 2|HELLO|RESET|MULTI|EXEC|EXEC")
                            : commands.next();
            if (!words.get(0).matches(UNREPEATABLE)) {
                pipeline.add(words);
            }
            // Redis keeps a key that was set with a past expiry until something looks it up.
            if (words.stream().anyMatch(word -> word.matches("(?i)[EP]XAT"))) {
                pipeline.add(List.of("EXISTS", words.get(1)));
            }
        }
        return pipeline;
    }

    private static void assertExamples(int port) throws IOException {
        List<String> lines = EXAMPLES.lines().toList();
        for (int i = 0; i < lines.size(); i += 2) {
            assertThat(run(port, lines.get(i)))
                    .as(lines.get(i))
                    .isEqualTo(lines.get(i + 1).strip());
        }
    }

    private static String run(int port, String script) throws IOException {
        String replies = shortenHello(RawPipeline.run(port, "HELLO 3;" + script));
        assertThat(replies).startsWith("(hello 3)");
        return replies.substring("(hello 3)".length());
    }

    /** Hides the client ID and the patch version, which differ between servers. */
    private static String shortenHello(String replies) {
        String fields =
                "|$6|server|$5|redis|$7|version|$N|7.0.N|$5|proto|:%d|$2|id|:N|$4|mode|$10|standalone"
                        + "|$4|role|$6|master|$7|modules|*0|";
        String pattern = "\\Q" + fields.replace("N", "\\E\\d+\\Q") + "\\E";
        return replies.replaceAll("%7" + pattern.formatted(3), "(hello 3)")
                .replaceAll("\\*14" + pattern.formatted(2), "(hello 2)");
    }
}
