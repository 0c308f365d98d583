package dev.lockstep.examples.kv.server;

import dev.lockstep.examples.kv.demo.RespClient;
import dev.lockstep.examples.kv.store.Reply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Sends the same commands to Redis and to this server, and fails if their replies differ. */
final class MirroredConnection implements AutoCloseable {
    /** Exceeds the duration of any sequence, during which only Redis's clock runs. */
    private static final long TOLERANCE_SECONDS = 600;

    private final String name;
    private final RespClient redis;
    private final RespClient lockstep;
    private final List<String> transcript;
    private final List<String> queued = new ArrayList<>();

    MirroredConnection(String name, RedisProcess redis, TestServer server, List<String> transcript)
            throws IOException {
        this.name = name;
        this.redis = redis.connect();
        this.lockstep = server.connect();
        this.transcript = transcript;
    }

    void call(String... words) throws IOException {
        pipeline(List.of(List.of(words)));
    }

    void pipeline(List<List<String>> commands) throws IOException {
        for (List<String> words : commands) {
            redis.send(words.toArray(String[]::new));
            lockstep.send(words.toArray(String[]::new));
        }
        lockstep.flush();
        String prompt = name + "> ";
        for (List<String> words : commands) {
            Reply expected = redis.receive();
            String line =
                    words.stream().map(MirroredConnection::quote).collect(Collectors.joining(" "));
            transcript.add(prompt + line + " -> " + show(expected));
            prompt = name + "| ";
            Reply actual = lockstep.receive();
            String command = words.get(0).toUpperCase(Locale.ROOT);
            if (!matches(command, expected, actual)) {
                throw new AssertionError(
                        line + ": Redis replied " + show(expected) + ", Lockstep " + show(actual));
            }
            if (expected.equals(new Reply.Status("QUEUED"))) {
                queued.add(command);
            } else if (command.equals("MULTI") && expected instanceof Reply.Status) {
                queued.clear();
            }
        }
    }

    private boolean matches(String command, Reply expected, Reply actual) {
        if (show(expected).equals(show(actual))) {
            return true;
        }
        if (expected instanceof Reply.Int left && actual instanceof Reply.Int right) {
            return isSameTime(command, left.value(), right.value());
        }
        if (expected instanceof Reply.Array left && actual instanceof Reply.Array right) {
            return left.all().size() == right.all().size()
                    && elementsMatch(command, left.all(), right.all());
        }
        return command.equals("RANDOMKEY")
                && expected instanceof Reply.Bulk
                && actual instanceof Reply.Bulk key
                && RandomCommands.KEYS.contains(key.bytes().asString());
    }

    private boolean elementsMatch(
            String command, List<? extends Reply> expected, List<? extends Reply> actual) {
        return switch (command) {
            case "EXEC" ->
                    IntStream.range(0, expected.size())
                            .allMatch(i -> matches(queued.get(i), expected.get(i), actual.get(i)));
            case "KEYS" -> actual.containsAll(expected);
            case "SCAN" ->
                    expected.get(0).equals(actual.get(0))
                            && matches("KEYS", expected.get(1), actual.get(1));
            case "TIME" ->
                    Math.abs(number(expected.get(0)) - number(actual.get(0))) < TOLERANCE_SECONDS
                            && number(actual.get(1)) < 1_000_000;
            default -> false;
        };
    }

    private static boolean isSameTime(String command, long expected, long actual) {
        long perSecond = command.startsWith("P") ? 1000 : 1;
        boolean dependsOnClock =
                command.endsWith("TTL")
                        || (command.endsWith("EXPIRETIME")
                                && expected / perSecond < RandomCommands.FAR_FUTURE_SECONDS);
        return dependsOnClock
                && expected > 0
                && actual > 0
                && Math.abs(expected - actual) < TOLERANCE_SECONDS * perSecond;
    }

    private static long number(Reply reply) {
        return Long.parseLong(((Reply.Bulk) reply).bytes().asString());
    }

    private static String show(Reply reply) {
        if (reply instanceof Reply.Array array) {
            return array.all().stream().map(MirroredConnection::show).toList().toString();
        }
        return reply instanceof Reply.Bulk bulk
                ? quote(new String(bulk.bytes().toByteArray(), StandardCharsets.ISO_8859_1))
                : reply.toString();
    }

    private static String quote(String word) {
        if (word.matches("[\\w.+-]+")) {
            return word;
        }
        return word.chars()
                .mapToObj(
                        c ->
                                c < ' ' || c == '"' || c == '\\'
                                        ? "\\x%02x".formatted(c)
                                        : Character.toString(c))
                .collect(Collectors.joining("", "\"", "\""));
    }

    @Override
    public void close() throws IOException {
        try (redis) {
            lockstep.close();
        }
    }
}
